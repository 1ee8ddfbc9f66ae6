#include "node/requests/ok_to_stop.h"

#include <stdlib.h>
#include <string.h>

#include "actions/doctor/doctor_codes.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/maintenance/stop_check.h"
#include "actions/vm/vm_rows.h"
#include "node/body_clock.h"
#include "node/commands/json.h"
#include "node/control/control_verbs.h"
#include "node/requests/drbd_holders.h"
#include "node/requests/host_query.h"
#include "node/runner/engine_body.h"
#include "proto/records/facts.h"

json_t *ok_to_stop_answer(const struct body *body, const char *name)
{
	struct status_view status;
	struct now now;
	bool relayed = false;
	body_clock_read(&now);
	gossip_status(body->gossip, &now, &status);
	for (uint32_t i = 0; i < status.config.voter_count; i++) {
		node_id relay = gossip_relay(body->gossip, status.config.voters[i]);
		relayed |= relay != 0 && strcmp(gossip_name(body->gossip, relay), name) == 0;
	}
	return json_pack(
	    "{s:b, s:b, s:b, s:I}", "votes", status.votes && status.standing == STANDING_MEMBER,
	    "quarantine", status.quarantine_left > 0 && !status.rolled_back, "relayed", relayed,
	    "drbd", (json_int_t)stop_drbd_hash(engine_body_view(body->engine, &now), status.self));
}

/* What this node knows at one moment. */
struct evidence {
	struct now now;
	struct status_view status;
	struct drbd_holders drbd;
	struct drbd_pair *pairs;
	struct stop_answer *answers;
	struct stop_check check;
};

static void evidence_free(struct evidence *e)
{
	drbd_holders_free(&e->drbd);
	free(e->pairs);
	free(e->answers);
}

static bool find_node(struct client *client, const struct engine_view *view,
                      struct engine_member *out)
{
	const char *name = json_text(client->args, "name");
	if (view_member_by_name(view, name, out))
		return true;
	if (client_find_member(client, name, &(struct member_view){0}))
		client_refuse(client, ERROR_NODE_NOT_FOUND, "essaim node list", "no such node",
		              "'%s' is no longer a member", name);
	return false;
}

/* False: the client was refused. */
static bool evidence_gather(struct client *client, struct evidence *e)
{
	struct stop_check *c = &e->check;
	struct drbd_holders *h = &e->drbd;
	body_clock_read(&e->now);
	client_status(client, &e->status);
	*c = (struct stop_check){.view = engine_body_view(client->body->engine, &e->now),
	                         .now_wall = e->now.wall,
	                         .has_master = e->status.master_known,
	                         .quarantine = e->status.config.quarantine};
	if (!find_node(client, c->view, &c->node))
		return false;
	drbd_holders_gather(h, client->body->gossip, &e->now, NULL);
	c->holders = h->list;
	c->holder_count = h->count;
	c->pairs = e->pairs = calloc((size_t)h->count * DRBD_PEERS_MAX + 1, sizeof *e->pairs);
	c->answers = e->answers = calloc(MEMBERS_MAX, sizeof *e->answers);
	if (!h->whole || e->pairs == NULL || e->answers == NULL) {
		evidence_free(e);
		client_refuse(client, ERROR_FAILED, "essaim doctor", "the check failed",
		              "the daemon is out of memory");
		return false;
	}
	c->pair_count = drbd_pairs(h->list, h->count, h->nodes, h->node_count, e->pairs,
	                           h->count * DRBD_PEERS_MAX);
	return true;
}

/* ---- deciding ---- */

static bool reports_lost_vote(const struct engine_view *view, node_id reporter, node_id voter)
{
	alignas(16) uint8_t memory[4 * FACT_VALUE_ROOM];
	struct arena arena = {memory, sizeof memory, 0};
	struct findings_fact findings;
	struct bytes fact = vm_fact_of(view, reporter, FACT_KEY_FINDINGS);
	if (fact.size == 0 || !findings_fact_decode(fact, &arena, &findings))
		return false;
	for (const struct finding *f = findings.list; f < findings.list + findings.count; f++) {
		if (f->about == voter &&
		    (f->code == DOCTOR_STORE_FAILED || f->code == DOCTOR_ROLLED_BACK ||
		     f->code == DOCTOR_VOTER_SILENT))
			return true;
	}
	return false;
}

static void read_answers(struct evidence *e, const json_t *kept)
{
	struct stop_check *c = &e->check;
	struct engine_member m;
	for (uint32_t i = 0; c->view->member(c->view->context, i, &m); i++) {
		const json_t *said = json_member(json_member(kept, "members"), m.name);
		bool quarantine = json_truth(said, "quarantine");
		if (json_is_object(said))
			e->answers[c->answer_count++] = (struct stop_answer){
			    .node = m.id,
			    .in_quarantine = quarantine,
			    .cannot_vote = !quarantine && !json_truth(said, "votes"),
			    .is_relayed = json_truth(said, "relayed"),
			    .drbd_hash = (uint64_t)json_number(said, "drbd")};
		else if (json_is_object(json_member(json_member(kept, "old_members"), m.name)))
			e->answers[c->answer_count++] = (struct stop_answer){
			    .node = m.id,
			    .is_old = true,
			    .cannot_vote = reports_lost_vote(c->view, m.id, m.id) ||
			                   reports_lost_vote(c->view, e->status.master, m.id)};
	}
	c->running = json_string_value(
	    json_member(json_member(json_member(kept, "guests"), c->node.name), "text"));
	c->was_busy = json_truth(kept, "was_busy");
}

struct obstacles {
	json_t *list;
	bool any; /* even if it could not be listed */
};

static void add_obstacle(void *context, enum stop_kind kind, const char *why, const char *command)
{
	struct obstacles *found = context;
	found->any = true;
	json_array_append_new(found->list,
	                      json_pack("{s:s, s:s, s:s}", "kind", stop_kind_name(kind), "why", why,
	                                "command", command));
}

static void decide(struct client *client)
{
	struct evidence e;
	if (!evidence_gather(client, &e))
		return;
	struct obstacles found = {json_array(), false};
	read_answers(&e, client->kept);
	e.check.on_obstacle = add_obstacle;
	e.check.context = &found;
	stop_check(&e.check);
	client_done(client, json_pack("{s:s, s:b, s:o}", "node", e.check.node.name, "ok",
	                              !found.any, "reasons", found.list));
	evidence_free(&e);
}

/* ---- asking ---- */

static void keep_answers(struct client *client, const char *key, const json_t *answers)
{
	json_t *kept = client->kept;
	json_object_set_new(kept, key, json_deep_copy(answers));
	if (json_object_get(kept, "members") != NULL &&
	    json_object_get(kept, "old_members") != NULL && json_object_get(kept, "guests") != NULL)
		decide(client);
}

static void on_members(struct client *client, const json_t *answers)
{
	keep_answers(client, "members", answers);
}

static void on_old_members(struct client *client, const json_t *answers)
{
	keep_answers(client, "old_members", answers);
}

static void on_guests(struct client *client, const json_t *answers)
{
	keep_answers(client, "guests", answers);
}

static bool is_concerned(const struct stop_check *c, const struct member_view *member)
{
	for (uint32_t i = 0; i < c->pair_count; i++) {
		const struct drbd_holder *peer = stop_peer_in(c->holders, &c->pairs[i], c->node.id);
		if (peer != NULL && peer->node == member->id)
			return true;
	}
	return member->voter || member->id == c->node.id;
}

/* A busy host needs seconds to start its helper. This query sets the client's limit, so it is the
 * longest. */
static duration helper_patience(const struct client *client)
{
	duration share = client->patience / 4 * 3;
	return share > HOST_QUERY_PATIENCE ? share : HOST_QUERY_PATIENCE;
}

static void ask_members(struct client *client)
{
	struct evidence e;
	struct member_view m;
	const struct stop_check *c = &e.check;
	if (!evidence_gather(client, &e))
		return;
	json_t *members = json_object(), *old = json_object(), *host = json_object();
	for (uint32_t i = 0; gossip_member_at(client->body->gossip, &e.now, i, &m); i++) {
		if (is_concerned(c, &m))
			json_object_set_new(m.self || m.wire_max >= STOP_ANSWER_WIRE ? members
			                                                             : old,
			                    m.name, json_string(c->node.name));
	}
	enum inventory_state driver = vm_libvirt_of(c->view, c->node.id);
	if (driver != INVENTORY_NONE && driver != INVENTORY_BLIND)
		json_object_set_new(host, c->node.name, json_string("all"));
	client->kept = json_pack("{s:b}", "was_busy", stop_has_operation(c->view, &c->node));
	evidence_free(&e);
	host_query_for(client, OK_TO_STOP_WORD, members, on_members);
	/* This is the only question that a daemon of 0.2.0 answers without a helper. */
	host_query_text_for(client, "history", HOST_QUERY_PATIENCE, old, on_old_members);
	host_query_text_for(client, "running", helper_patience(client), host, on_guests);
	json_decref(members);
	json_decref(old);
	json_decref(host);
}

void verb_node_ok_to_stop(struct client *client, const json_t *args)
{
	struct status_view status;
	client_status(client, &status);
	if (status.master_known) {
		client_read_fresh(client, args, ask_members);
		return;
	}
	client->args = json_deep_copy(args);
	decide(client);
}

/*
 * hosts_questions.c: carries the questions of plans to the hosts, and their answers back.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/vm/driver.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"
#include "simulator/operations/model.h"

struct host_reply {
	const struct host_question *question;
	char text[DRIVER_LINE_MAX];
};

static bool add_guest(void *context, const struct engine_member *node, const struct vm_seen *vm)
{
	struct host_reply *reply = context;
	const char *const *words = reply->question->words;
	char uuid[VM_UUID_TEXT];
	size_t used = strlen(reply->text);
	vm_uuid_text(&vm->uuid, uuid);
	if (strcmp(words[0], "running") == 0 && vm_state_alive(vm->state))
		say(reply->text + used, sizeof reply->text - used, "%s\n", uuid);
	if (strcmp(words[0], "describe") == 0 && strcmp(words[1], uuid) == 0)
		driver_write(vm, reply->text, sizeof reply->text);
	return false;
}

void host_ask(struct host *h, const struct engine_effect *effect)
{
	struct hosts *w = h->world;
	const struct hosts_model *model = w->plan->model;
	struct host_reply reply = {.question = &effect->ask.question};
	struct host *asked = &w->hosts[reply.question->node - host_id(0)];
	bool lost = !asked->up || hosts_chance(w, w->plan->loss_percent);
	if (lost)
		say(reply.text, sizeof reply.text, "the request was lost");
	else if (model == NULL || model->answer == NULL ||
	         !model->answer(asked, reply.question, reply.text, sizeof reply.text))
		vm_walk_node(&w->views[asked->index],
		             &(struct engine_member){.id = reply.question->node}, add_guest,
		             &reply);
	hosts_schedule(w, lost || hosts_chance(w, w->plan->late_percent) ? 5 * SECOND : 2 * LATENCY,
	               (struct event){.kind = EVENT_HOST_ANSWER,
	                              .node = h->index,
	                              .life = h->life,
	                              .number = effect->ask.number,
	                              .flag = lost,
	                              .memory = strdup(reply.text)});
}

void host_answered(struct host *h, const struct event *event)
{
	host_deliver(h, &(struct engine_input){
			    .kind = ENGINE_ANSWERED,
			    .answered = {event->number, event->flag, text_bytes(event->memory)}});
}

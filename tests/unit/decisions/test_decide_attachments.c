/* The spellings of folders and devices of the host, and the data that a folder must not hold. */
#include "actions/vm/attachments/attachment_plan.h"
#include "tests/unit/decisions/fixtures/deletion.h"

static void ordinary_spellings_become_one_form(void **state)
{
	static const struct {
		const char *kind, *given, *read; /* read NULL: refused */
	} samples[] = {{"mount", "//tank//a b/:/c//:rw", "/tank/a b:/c"},
	               {"mount", "/12:30:/c:ro", "/12:30:/c:ro"},
	               {"mount", "/a:/devices", "/a:/devices"},
	               {"mount", "a:/c", NULL},
	               {"mount", "/a:/", NULL},
	               {"mount", "/a:/c:z", NULL},
	               {"mount", "/a/..:/c", NULL},
	               {"mount", "/a:/c\nd", NULL},
	               {"mount", "/a:/proc/sys", NULL},
	               {"device", "/dev/dri/", "/dev/dri"},
	               {"device", "/dev", NULL},
	               {"device", "/dev/../etc", NULL},
	               {"pci", "A:1F.7", "0000:0a:1f.7"},
	               {"pci", "10000:01:00.0", "10000:01:00.0"},
	               {"pci", "01:00", NULL},
	               {"pci", "01:20.0", NULL},
	               {"pci", "01:00.8", NULL},
	               {"pci", "100:00.0", NULL},
	               {"usb", "0x46D:C52B", "046d:c52b"},
	               {"usb", "046d:", NULL},
	               {"usb", "10000:1", NULL},
	               {"usb", "1:10000000000000001", NULL}};
	for (size_t i = 0; i < sizeof samples / sizeof samples[0]; i++) {
		struct attachment a;
		const char *wrong = attachment_parse(samples[i].kind, samples[i].given, &a);
		assert_string_equal(wrong == NULL ? ATTACHMENT_VALUE(&a) : "",
		                    samples[i].read != NULL ? samples[i].read : "");
	}
}

static void give_folder(const char *value)
{
	char xml[ATTACHMENT_XML_SIZE];
	struct attachment a;
	assert_null(attachment_parse("mount", value, &a));
	attachment_xml(&a, xml);
	begin(xml);
}

static void a_guest_does_not_start_with_a_folder_that_has_gained_data(void **state)
{
	FOR_VARIANTS("empty storage repository reported recorded kept elsewhere beside")
	{
		give_folder(is("repository") ? "/safe/data:/mnt" : "/srv:/mnt");
		if (is("storage"))
			add_local_storage();
		if (is("repository"))
			add_repository();
		if (is("reported elsewhere beside"))
			stranger(is("elsewhere") ? B : A,
			         is("beside") ? "/srv2/disk" : "/srv/disk");
		if (is("recorded"))
			equip(machine("db", A), DRIVE("vdb", "/srv/disk", ""));
		if (is("kept")) {
			keep_disk("essaim-7-0", ONE_UUID);
			list.disks[0].from = (struct disk_end){.path = "/srv/disk"};
			update_record();
		}
		op->arguments = (struct arguments){0};
		give("name", "web");
		assert_only_in("empty elsewhere beside", is_accepted("vm", "start"));
		assert_only_in("empty elsewhere beside", !says("vm detach web /mnt"));
	}
}

static void an_older_member_or_a_silent_host_permits_no_device(void **state)
{
	FOR_VARIANTS("old-cluster fails no-description")
	{
		begin("");
		if (is("old-cluster"))
			w.status.level = ATTACHMENTS_LEVEL - 1;
		truth[A].fails = is("fails");
		give("name", "web");
		give("pci", "01:00.0");
		assert_false(is_accepted("vm", "attach"));
		assert_true(says(is("old-cluster") ? "every member"
		                 : is("fails")     ? "could not be asked"
		                                   : "cannot describe"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(ordinary_spellings_become_one_form),
	    cmocka_unit_test(a_guest_does_not_start_with_a_folder_that_has_gained_data),
	    cmocka_unit_test(an_older_member_or_a_silent_host_permits_no_device),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}

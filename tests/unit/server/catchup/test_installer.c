// SPDX-License-Identifier: Apache-2.0
// Databases that replace each other while older ones are still being read.
#include "tests/unit/storage/fixture.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "server/catchup/installer.h"
#include "storage/view/live.h"
#include "tests/lib/disk_fake.h"

enum { NAME_BYTES = 128 };

static const struct identity identity = {.cluster = "cluster-cluster", .node = 1, .boot_count = 1};

// Writes a checkpoint of the fixture's state to `disk`, and returns its slot.
static paxos_slot write_checkpoint(struct fixture *fixture, struct disk *disk)
{
    struct checkpoint_info info;
    struct view *view;

    assert_int_equal(run(fixture, op_create("/a", "x")), ERROR_OK);
    assert_int_equal(view_open(fixture->state, &view), ERROR_OK);
    assert_int_equal(checkpoint_write(disk, &identity, view, NULL, NULL, &info), ERROR_OK);
    view_close(view);
    return info.position.applied;
}

static struct state *load(struct installer *installer, paxos_slot slot)
{
    struct checkpoint_info info;
    struct state *state = NULL;
    struct failure failure;

    assert_int_equal(installer_load(installer, slot, &state, &info, &failure), ERROR_OK);
    assert_int_equal(info.position.applied, slot);
    return state;
}

// Writing a checkpoint from the first database can keep it open for any length of time.
static void two_databases_are_installed_while_the_first_is_still_read(void **context)
{
    struct fixture *fixture = *context;
    struct installer installer = {
        .disk = disk_fake_new(), .identity = &identity, .map_bytes = 1 << 24};
    char directory[NAME_BYTES], name[NAME_BYTES];
    struct state *state;
    struct failure failure;
    struct live_view view;

    paxos_slot slot = write_checkpoint(fixture, installer.disk);
    snprintf(directory, sizeof directory, "%.60s/trees", fixture->directory);
    assert_int_equal(installer_start(&installer, directory, &state, &failure), ERROR_OK);
    struct live *live = live_new(state);
    assert_int_equal(live_acquire(live, &view), ERROR_OK);
    live_replace(live, load(&installer, slot));
    live_replace(live, load(&installer, slot));
    assert_int_equal(view_position(view.view)->applied, 0);
    live_release(live, &view);
    live_free(live);
    for (unsigned i = INSTALLER_TREES; i-- > 0;) {
        snprintf(name, sizeof name, "%.100s/curlew.mdb", installer.directories[i]);
        assert_int_equal(access(name, F_OK), -1);
        assert_int_equal(rmdir(installer.directories[i]), 0);
    }
    installer_deinit(&installer);
    disk_fake_free(installer.disk);
}

static void leftovers_of_a_crash_are_removed_at_startup(void **context)
{
    struct fixture *fixture = *context;
    struct installer installer = {.identity = &identity, .map_bytes = 1 << 24};
    char directory[NAME_BYTES], name[NAME_BYTES];
    struct state *state;
    struct failure failure;

    snprintf(directory, sizeof directory, "%.60s/trees", fixture->directory);
    assert_int_equal(mkdir(directory, 0700), 0);
    snprintf(name, sizeof name, "%.80s/installed-1", directory);
    assert_int_equal(mkdir(name, 0700), 0);
    snprintf(name, sizeof name, "%.80s/installed-1/curlew.mdb", directory);
    FILE *file = fopen(name, "w");
    assert_non_null(file);
    fclose(file);
    assert_int_equal(installer_start(&installer, directory, &state, &failure), ERROR_OK);
    assert_int_equal(access(name, F_OK), -1);
    state_close(state);
    for (unsigned i = INSTALLER_TREES; i-- > 0;)
        assert_int_equal(rmdir(installer.directories[i]), 0);
    installer_deinit(&installer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(two_databases_are_installed_while_the_first_is_still_read,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(leftovers_of_a_crash_are_removed_at_startup, fixture_setup,
                                        fixture_teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

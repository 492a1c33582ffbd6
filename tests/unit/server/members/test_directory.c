// SPDX-License-Identifier: Apache-2.0
// Which number a node starts with if its directory does not have one yet.
#include "server/members/directory.h"

#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storage/durable/disk_posix.h"
#include "tests/unit/cmocka_test.h"

static int setup(void **state)
{
    static char path[] = "directory-XXXXXX";

    memcpy(strrchr(path, '-'), "-XXXXXX", 7);
    *state = mkdtemp(path);
    return *state == NULL;
}

static int remove_one(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(path);
}

static int teardown(void **state)
{
    return nftw(*state, remove_one, 8, FTW_DEPTH | FTW_PHYS);
}

// Opens the directory at `path` as a starting node does, and returns the node's number.
static uint16_t start(const char *path, const char *peers, uint16_t id, enum error expected)
{
    struct peer_list list = {0};
    const struct directory_owner owner = {.path = path, .id = id, .list = &list};
    struct identity identity = {0};
    struct failure failure = {0};
    struct disk *disk = NULL;

    assert_int_equal(peer_list_parse(peers, &list, &failure), ERROR_OK);
    assert_int_equal(directory_open(&owner, &disk, &identity, &failure), expected);
    disk_posix_close(disk);
    return identity.node;
}

static void a_joining_node_has_no_number_yet(void **state)
{
    assert_int_equal(start(*state, "a.invalid,b.invalid", 0, ERROR_OK), 0);
    assert_int_equal(start(*state, "a.invalid,b.invalid", 0, ERROR_OK), 0);
}

static void a_node_that_was_not_admitted_can_create_a_cluster(void **state)
{
    start(*state, "a.invalid,b.invalid", 0, ERROR_OK);
    assert_int_equal(start(*state, "", 0, ERROR_OK), 1);
    assert_int_equal(start(*state, "a.invalid,b.invalid", 2, ERROR_OK), 2);
    start(*state, "a.invalid,b.invalid", 3, ERROR_USAGE);
}

static void a_cluster_of_one_can_be_joined(void **state)
{
    assert_int_equal(start(*state, "a.invalid", 0, ERROR_OK), 0);
}

static void a_node_without_peers_is_a_cluster_of_one(void **state)
{
    assert_int_equal(start(*state, "", 0, ERROR_OK), 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_joining_node_has_no_number_yet),
        TEST(a_node_that_was_not_admitted_can_create_a_cluster),
        TEST(a_cluster_of_one_can_be_joined),
        TEST(a_node_without_peers_is_a_cluster_of_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

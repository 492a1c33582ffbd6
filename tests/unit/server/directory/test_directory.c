// SPDX-License-Identifier: Apache-2.0
// Which number a node starts with if its directory does not have one yet.
#include "server/directory/directory.h"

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
static uint16_t start_at(const char *path, const char *peers, uint16_t id, const char *address,
                         enum error expected)
{
    const struct options options = {.data_dir = path, .id = id, .peer_address = address};
    struct peer_list list = {0};
    struct directory_owner owner = {.options = &options, .list = &list};
    struct identity identity = {0};
    struct failure failure = {0};
    struct disk *disk = NULL;

    assert_int_equal(peer_list_parse(peers, &list, &failure), ERROR_OK);
    assert_int_equal(directory_open(&owner, &disk, &identity, &failure), expected);
    disk_posix_close(disk);
    return identity.node;
}

static uint16_t start(const char *path, const char *peers, uint16_t id, enum error expected)
{
    return start_at(path, peers, id, "", expected);
}

static void the_peer_address_selects_the_number(void **state)
{
    const char *peers = "a.invalid:7,a.invalid,b.invalid";

    assert_int_equal(start_at(*state, peers, 0, "a.invalid:8", ERROR_OK), 0);
    assert_int_equal(start_at(*state, peers, 0, "A.invalid", ERROR_OK), 2);
    assert_int_equal(start_at(*state, peers, 3, "a.invalid", ERROR_OK), 3);
}

static void a_directory_without_a_cluster_may_change_its_number(void **state)
{
    assert_int_equal(start(*state, "a.invalid,b.invalid", 2, ERROR_OK), 2);
    assert_int_equal(start(*state, "a.invalid,b.invalid", 0, ERROR_OK), 2);
    assert_int_equal(start(*state, "a.invalid,b.invalid", 1, ERROR_OK), 1);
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
        TEST(the_peer_address_selects_the_number),
        TEST(a_directory_without_a_cluster_may_change_its_number),
        TEST(a_joining_node_has_no_number_yet),
        TEST(a_node_that_was_not_admitted_can_create_a_cluster),
        TEST(a_cluster_of_one_can_be_joined),
        TEST(a_node_without_peers_is_a_cluster_of_one),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

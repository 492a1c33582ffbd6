// SPDX-License-Identifier: Apache-2.0
// Memory limits, read from fake /proc and /sys files that are laid out as on hosts and in
// containers.
#include "server/host/memory_limit.h"
#include "tests/unit/server/host/fake_root.h"

static const uint64_t mib = 1 << 20;

// Returns the memory limit that `files` and `address_space` impose.
static uint64_t limit_in(const struct file *files, uint64_t address_space)
{
    char root[ROOT_PATH_MAX];

    write_files(files, root);
    uint64_t limit = memory_limit(root, address_space);
    remove_files(root);
    return limit;
}

static uint64_t left_in(const struct file *files, uint64_t tmpfs_bytes)
{
    char root[ROOT_PATH_MAX];

    write_files(files, root);
    uint64_t left = memory_left(root, tmpfs_bytes);
    remove_files(root);
    return left;
}

static uint64_t available_in(const struct file *files)
{
    char root[ROOT_PATH_MAX];

    write_files(files, root);
    uint64_t available = memory_available(root);
    remove_files(root);
    return available;
}

#define MACHINE {"/proc/meminfo", "MemTotal:        2097152 kB\nMemFree: 1 kB\n"}

static void physical_memory_and_address_space_are_limits(void **state)
{
    const struct file files[] = {MACHINE, {0}};
    const struct file none[] = {{0}};

    (void)state;
    assert_int_equal(limit_in(files, UINT64_MAX), 2048 * mib);
    assert_int_equal(limit_in(files, 100 * mib), 100 * mib);
    assert_true(limit_in(none, UINT64_MAX) == UINT64_MAX);
}

static void cgroup_v1_limit_is_found(void **state)
{
    const struct file files[] = {
        MACHINE,
        {"/proc/self/cgroup", "12:pids:/a\n5:cpu,memory:/a/b\n3:memoryless:/c\n0::/a\n"},
        {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"},
        {"/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "134217728\n"},
        {"/sys/fs/cgroup/memory/a/b/memory.limit_in_bytes", "9223372036854771712\n"},
        {"/sys/fs/cgroup/memory/c/memory.limit_in_bytes", "1\n"},
        {0}};

    (void)state;
    assert_int_equal(limit_in(files, UINT64_MAX), 128 * mib);
}

static void cgroup_v2_limit_is_found(void **state)
{
    const struct file files[] = {
        MACHINE,
        {"/proc/self/cgroup", "0::/system.slice/curlewd.service\n"},
        {"/sys/fs/cgroup/system.slice/memory.max", "max\n"},
        {"/sys/fs/cgroup/system.slice/curlewd.service/memory.max", "67108864\n"},
        {0}};

    (void)state;
    assert_int_equal(limit_in(files, UINT64_MAX), 64 * mib);
}

// systemd's MemoryHigh= sets memory.high.
static void the_lower_of_high_and_max_counts(void **state)
{
    const struct file high[] = {{"/proc/meminfo", "MemTotal: 2097152 kB\nSwapTotal: 65536 kB\n"},
                                {"/proc/self/cgroup", "0::/a/b\n"},
                                {"/sys/fs/cgroup/a/memory.high", "67108864\n"},
                                {"/sys/fs/cgroup/a/b/memory.high", "max\n"},
                                {"/sys/fs/cgroup/a/b/memory.max", "134217728\n"},
                                {"/sys/fs/cgroup/a/b/memory.swap.high", "1048576\n"},
                                {0}};
    const struct file max[] = {MACHINE,
                               {"/proc/self/cgroup", "0::/a/b\n"},
                               {"/sys/fs/cgroup/a/memory.high", "268435456\n"},
                               {"/sys/fs/cgroup/a/b/memory.max", "134217728\n"},
                               {0}};

    (void)state;
    assert_int_equal(limit_in(high, UINT64_MAX), 64 * mib);
    assert_int_equal(left_in(high, 10 * mib), 55 * mib - 28 * mib); // the least for the process
    assert_int_equal(limit_in(max, UINT64_MAX), 128 * mib);
}

// /proc/self/cgroup may show the host's path, while the mount shows only the container's cgroup.
static void a_container_finds_its_own_limit(void **state)
{
    const struct file first[] = {MACHINE,
                                 {"/proc/self/cgroup", "4:memory:/docker/0123\n"},
                                 {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n"},
                                 {0}};
    const struct file second[] = {MACHINE,
                                  {"/proc/self/cgroup", "0::/\n"},
                                  {"/sys/fs/cgroup/memory.max", "268435456\n"},
                                  {0}};

    (void)state;
    assert_int_equal(limit_in(first, UINT64_MAX), 256 * mib);
    assert_int_equal(limit_in(second, UINT64_MAX), 256 * mib);
}

static void version_1_names_the_limit_of_a_parent_that_is_not_mounted(void **state)
{
    const struct file files[] = {
        {"/proc/meminfo", "MemTotal: 2097152 kB\nMemAvailable: 1048576 kB\n"},
        {"/proc/self/cgroup", "4:memory:/task/0123\n"},
        {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n"},
        {"/sys/fs/cgroup/memory/memory.usage_in_bytes", "58720256\n"},
        {"/sys/fs/cgroup/memory/memory.stat", "cache 0\nhierarchical_memory_limit 268435456\n"},
        {0}};

    (void)state;
    assert_int_equal(limit_in(files, UINT64_MAX), 256 * mib);
    assert_int_equal(available_in(files), 200 * mib);
}

// The process itself uses 32 of the 256 MiB, if pages have 4 KiB.
static void tmpfs_takes_memory_and_swap(void **state)
{
    const uint64_t own = 8192 * (uint64_t)sysconf(_SC_PAGESIZE);
#define CONTAINER                                                                                  \
    {"/proc/self/cgroup", "0::/\n"}, {"/sys/fs/cgroup/memory.max", "268435456\n"},                 \
        {"/proc/self/statm", "90000 9192 1000 500 0 3000 0\n"},                                    \
        {"/proc/meminfo", "MemTotal: 2097152 kB\nSwapTotal: 65536 kB\n"}
    const struct file swaps[] = {CONTAINER, {0}};
    const struct file does_not[] = {CONTAINER, {"/sys/fs/cgroup/memory.swap.max", "0\n"}, {0}};
    const struct file unknown[] = {{0}};

    (void)state;
    assert_int_equal(left_in(does_not, 100 * mib), 156 * mib - own);
    assert_int_equal(left_in(swaps, 100 * mib), 220 * mib - own);
    assert_int_equal(left_in(does_not, 250 * mib), 0);
    assert_true(left_in(unknown, 100 * mib) > UINT64_MAX / 2);
}

static const struct file half_free = {"/proc/meminfo",
                                      "MemTotal: 2097152 kB\nMemAvailable: 1048576 kB\n"};

// The parent allows 512 MiB. Its processes have taken 400, of which 100 are page cache.
static void other_processes_reduce_the_available_memory(void **state)
{
    const struct file machine[] = {half_free, {"/proc/self/cgroup", "0::/\n"}, {0}};
    const struct file version_1[] = {
        half_free,
        {"/proc/self/cgroup", "4:memory:/a/b\n"},
        {"/sys/fs/cgroup/memory/a/b/memory.limit_in_bytes", "9223372036854771712\n"},
        {"/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "536870912\n"},
        {"/sys/fs/cgroup/memory/a/memory.usage_in_bytes", "419430400\n"},
        {"/sys/fs/cgroup/memory/a/memory.stat",
         "active_file 1\ntotal_inactive_file 62914560\ntotal_active_file 41943040\n"},
        {0}};
    const struct file version_2[] = {
        half_free,
        {"/proc/self/cgroup", "0::/a/b\n"},
        {"/sys/fs/cgroup/a/b/memory.max", "max\n"},
        {"/sys/fs/cgroup/a/memory.high", "536870912\n"},
        {"/sys/fs/cgroup/a/memory.current", "419430400\n"},
        {"/sys/fs/cgroup/a/memory.stat", "file 1\ninactive_file 62914560\nactive_file 41943040\n"},
        {0}};

    (void)state;
    assert_int_equal(available_in(machine), 1024 * mib);
    assert_int_equal(available_in(version_1), 212 * mib);
    assert_int_equal(available_in(version_2), 212 * mib);
}

static void no_memory_is_available_in_case_of_doubt(void **state)
{
    const struct file unknown[] = {{0}};
    const struct file strict[] = {half_free, {"/proc/sys/vm/overcommit_memory", "2\n"}, {0}};
    const struct file unknown_use[] = {half_free,
                                       {"/proc/self/cgroup", "0::/\n"},
                                       {"/sys/fs/cgroup/memory.max", "536870912\n"},
                                       {0}};

    (void)state;
    assert_int_equal(available_in(unknown), 0);
    assert_int_equal(available_in(strict), 0);
    assert_int_equal(available_in(unknown_use), 0);
}

static void bodies_get_a_share_of_the_memory(void **state)
{
    (void)state;
    assert_int_equal(memory_for_bodies(128 * mib), 16 * mib);
    assert_int_equal(memory_for_bodies(mib), 4 * mib);
    assert_int_equal(memory_for_bodies(UINT64_MAX), 1024 * mib);
}

static void connections_get_a_share_of_the_memory(void **state)
{
    (void)state;
    assert_int_equal(memory_for_connections(64 * mib, false), 455);
    assert_int_equal(memory_for_connections(64 * mib, true), 303);
    assert_int_equal(memory_for_connections(2048 * mib, false), 10000);
    assert_int_equal(memory_for_connections(UINT64_MAX, false), 10000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(physical_memory_and_address_space_are_limits),
        cmocka_unit_test(cgroup_v1_limit_is_found),
        cmocka_unit_test(cgroup_v2_limit_is_found),
        cmocka_unit_test(the_lower_of_high_and_max_counts),
        cmocka_unit_test(a_container_finds_its_own_limit),
        cmocka_unit_test(version_1_names_the_limit_of_a_parent_that_is_not_mounted),
        cmocka_unit_test(tmpfs_takes_memory_and_swap),
        cmocka_unit_test(other_processes_reduce_the_available_memory),
        cmocka_unit_test(no_memory_is_available_in_case_of_doubt),
        cmocka_unit_test(bodies_get_a_share_of_the_memory),
        cmocka_unit_test(connections_get_a_share_of_the_memory),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

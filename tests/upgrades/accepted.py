# SPDX-License-Identifier: Apache-2.0
"""Accepted differences from the first release: its tests that fail with today's programs. They still run and, except
for TIMED, must fail, so that the list stays accurate. This file is also the pytest plugin that checks this."""
import pathlib
import runpy

import pytest

# Maps a test's id to the reason, as in 'rest/test_multi.py::test_errors[exists]': 'the reason'
ACCEPTED = {
    'cli/test_documents.py::test_the_guide_tells_the_truth':
        '`curlew put PATH` without a value is refused if standard input has data, here the rest of the script',
    **dict.fromkeys(['cli/test_values.py::test_a_value_comes_back_byte_for_byte', 'cli/test_copies.py::test_a_later_copy_has_no_earlier_value'],
                    '`curlew put PATH` without a value does not empty a znode'),
    **{f'zookeeper/test_zk_moving.py::test_what_may_not_be_read_is_not_left_out_silently[{server}]':
       'an export has a line for a znode that it may not read, so that --delete spares it' for server in ('zookeeper', 'curlew')},
    'rest/test_export.py::test_an_export_whose_subtree_goes_breaks_off':
        'an export is of one moment, so a later delete does not concern it',
    'rest/test_history_kept.py::test_ephemerals_stay_or_are_in_the_way':
        'the parent of an ephemeral znode stays, and the undo succeeds',
    'rest/test_users.py::test_what_would_change_is_told_by_the_grants_of_now':
        'a user cannot go back to a time before its grants, because it could read the old values then',
    **dict.fromkeys(['cli/test_documents.py::test_the_man_page_is_what_help_prints',
                     'rest/test_options_docs.py::test_the_table_of_options_in_operations_is_that_of_the_daemon'],
                    'the help texts are reworded, so the released documents differ from them; test_offer.py compares options and defaults'),
    'rest/test_options_docs.py::test_the_man_page_has_all_variables':
        'the released man page lacks the new CURLEW_WAY_BACK; test_offer.py checks that no variable is gone',
    **{f'cli/test_values.py::test_what_is_wrong_is_said_and_has_its_status[words{row}-64-no word "frobnicate"]':
       'the message says "unknown subcommand"; the exit status is the same' for row in (7, 8)},
    **dict.fromkeys(['zookeeper/test_zk_judge.py::test_scripts_by_chance',
                     'zookeeper/test_zk_order.py::test_creates_of_a_multi_are_answered_by_their_mode'],
                    '`create2` in a transaction gets the stat, as from ZooKeeper 3.9; these tests expect the reply of 3.8.0'),
    **dict.fromkeys(['zookeeper/test_zk_access.py::test_only_ruok_is_told_to_strangers',
                     'zookeeper/test_zk_tls.py::test_from_another_machine_only_ruok_is_answered_in_clear'],
                    'monitoring tools got an empty answer from closed nodes; they now get the counts'),
    'rest/test_console.py::test_what_a_browser_gets_is_small': 'the console has a search, a first page and checks in its editor; its limit is 70 KB',
    'cli/test_lock_word.py::test_what_lives_on_keeps_no_lock': 'a 429 is waited out, so the lock is given back after all',
    **dict.fromkeys([*(f'rest/test_openapi.py::test_every_other_method_is_405_with_allow[{method}-/v1/history]'
                       for method in ('PUT', 'POST', 'DELETE', 'PATCH')),
                     'rest/test_openapi.py::test_options_names_the_documented_methods[/v1/history]'],
                    '/v1/history also takes POST, to undo changes of the whole tree'),
    **{f'rest/test_openapi.py::test_undocumented_parameters_are_unknown[{name}]': 'the history takes `at` for GET, and `limit` for POST'
       for name in ('history_post', 'history_get', 'root_history_get')},
    **dict.fromkeys([*(f'rest/test_zookeeper_rules.py::test_{method}_refuses_an_illegal_path[name-of-501-bytes]' for method in ('put', 'post', 'multi')),
                     'rest/test_zookeeper_rules.py::test_sequential_names_count_with_their_digits'],
                    'format 19 allows names of up to 8,192 bytes'),
    **dict.fromkeys(['rest/test_history_kept.py::test_a_znode_as_it_was', 'rest/test_history_kept.py::test_histories_are_few_and_none_is_inside_another'],
                    'the default history of format 19 answers where no kept history does; that was 410 history-gone'),
}

# These tests expect the parser of libmicrohttpd 0.9. With 1.0 they fail for the released programs too, so they are skipped there.
OLD_PARSER = {'test_ambiguous_requests_are_refused', 'test_an_empty_header_name_does_not_end_the_head', 'test_broken_request_lines_are_refused',
              'test_chunk_extensions_and_trailers_are_allowed', 'test_a_nul_byte_does_not_end_the_target'}
# This test runs for a fixed time. On a busy machine it may end before it reaches the difference, and pass.
TIMED = {'zookeeper/test_zk_judge.py::test_scripts_by_chance'}


def pytest_collection_modifyitems(items):
    # Run the file instead of importing it, because the modules of today's tests must not hide the released ones.
    new_parser = runpy.run_path(str(pathlib.Path(__file__).parents[1] / 'rest' / 'http_library.py'))['NEW_PARSER']
    for item in items:
        if new_parser and item.originalname in OLD_PARSER:
            item.add_marker(pytest.mark.skip(reason='this released test needs libmicrohttpd 0.9'))
        if item.nodeid in ACCEPTED:
            item.add_marker(pytest.mark.xfail(reason=ACCEPTED[item.nodeid], strict=item.nodeid not in TIMED))


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_node_collection_finished(ids):
    unknown = ACCEPTED.keys() - set(ids)
    if unknown:
        pytest.exit(f'tests/upgrades/accepted.py names what is no changed test of the first release: {", ".join(sorted(unknown))}', 4)

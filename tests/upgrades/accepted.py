# SPDX-License-Identifier: Apache-2.0
"""Accepted differences from the first release: its tests that may fail today. They still run, and must fail, so that the list
stays true. This file is also the plugin of pytest that checks that."""
import pytest

# As in 'rest/test_multi.py::test_errors[exists]': 'the reason'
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
        'the parent of an ephemeral znode stays, and the way back succeeds',
    'rest/test_users.py::test_what_would_change_is_told_by_the_grants_of_now':
        'a user cannot go back to a time before its grants, because it could read the old values then',
    **dict.fromkeys(['cli/test_documents.py::test_the_man_page_is_what_help_prints',
                     'rest/test_options_docs.py::test_the_table_of_options_in_operations_is_that_of_the_daemon'],
                    'the help texts are reworded, so the released documents differ from them; test_offer.py compares options and defaults'),
    'rest/test_options_docs.py::test_the_man_page_has_all_variables':
        'the released man page lacks the new CURLEW_WAY_BACK; test_offer.py checks that no variable is gone',
    **{f'cli/test_values.py::test_what_is_wrong_is_said_and_has_its_status[words{row}-64-no word "frobnicate"]':
       'the message says "unknown subcommand"; the exit status is the same' for row in (7, 8)},
    **dict.fromkeys(['rest/test_operations.py::test_the_founding', 'rest/test_operations.py::test_a_lost_directory',
                     'rest/test_starting.py::test_the_founding_is_told'],
                    'log messages and a `detail` are reworded; CHANGELOG.md lists the messages'),
}


def pytest_collection_modifyitems(items):
    for item in items:
        if item.nodeid in ACCEPTED:
            item.add_marker(pytest.mark.xfail(reason=ACCEPTED[item.nodeid], strict=True))


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_node_collection_finished(ids):
    unknown = ACCEPTED.keys() - set(ids)
    if unknown:
        pytest.exit(f'tests/upgrades/accepted.py names what is no changed test of the first release: {", ".join(sorted(unknown))}', 4)

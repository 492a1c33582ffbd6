# SPDX-License-Identifier: Apache-2.0
"""Runs the alert rules and the dashboard of docs/monitoring through promtool, with two clusters in one Prometheus."""
import json
import re
import subprocess

import pytest
import yaml

from harness.needs import find, needs
from harness.node import SOURCE

FOLDER = SOURCE / 'docs' / 'monitoring'
RULES = {rule['alert']: rule for group in yaml.safe_load((FOLDER / 'alerts.yaml').read_text())['groups'] for rule in group['rules']}
DASHBOARD = json.loads((FOLDER / 'dashboard.json').read_text())
QUERIES = [target['expr'] for panel in DASHBOARD['panels'] for target in panel['targets']]
PROMTOOL = find('promtool')
DAY = 86400
NODES = ('n1', 'n2', 'n3')
GONE = None  # instead of a value: the series does not exist
# Ways in which target labels distinguish the clusters `live` and `staging`. The tests are written with the labels of
# the first layout, and relabel() converts them to the others.
LAYOUTS = {'a job each, no cluster label': lambda name: {'job': name},
           'one job': lambda name: {'job': 'nodes', 'cluster': name},
           'a job each, the same cluster label': lambda name: {'job': name, 'cluster': 'eu'}}


def healthy(job, zxid, access_open, state_format):
    """Returns the series of a healthy cluster, as {(job, instance, metric): value}. The clock of promtool starts at
    0."""
    values = {
        'up': 1, 'curlew_ready': 1, 'curlew_has_leader': 1, 'curlew_zxid': zxid, 'curlew_access_open': access_open,
        'curlew_format': state_format, 'curlew_release_format': state_format, 'curlew_backup_last_success_seconds': 0,
        'curlew_tls_certificate_end_seconds': 90 * DAY, 'curlew_tls_chain_end_seconds': 90 * DAY,
        'curlew_peer_tls_chain_end_seconds': 90 * DAY,
        'curlew_proposals_failed_total{reason="no-leader"}': 0,
        'curlew_request_duration_seconds_count{op="read",result="done"}': '0+60',
        'curlew_request_duration_seconds_count{op="read",result="failed"}': 0}
    return {(job, node, metric): value for number, node in enumerate(NODES, 1)
            for metric, value in {**values, 'curlew_node_id': number, 'curlew_is_leader': int(number == 1)}.items()}


# The clusters differ in everything that a rule compares. Their instances have the same names, as in two namespaces of Kubernetes.
HEALTHY = {**healthy('live', 500, 0, 18), **healthy('staging', 9000000, 1, 19),
           ('web', 'n1', 'up'): 0, ('curlew-hosts', 'n1', 'up'): 0}  # other programs


def down(*nodes, after=0):
    """Returns series in which these nodes of `live` answer the first `after` scrapes, and no later ones."""
    return {(job, node, metric): (f'{"1 " * after}0' if metric == 'up' else ['1'] * after + ['stale'] if after else GONE)
            for job, node, metric in HEALTHY if job == 'live' and node in nodes}


def relabel(layout, labels):
    return {**labels, **layout(labels['job'])} if labels['job'] in ('live', 'staging') else labels


def braces(labels, more=''):
    return '{' + ''.join(f'{name}="{value}",' for name, value in labels.items()) + more + '}'


def series(layout, changes, steps):
    """Yields promtool's input series. A value is a list of all samples, or promtool's notation, whose last number or
    increment is repeated."""
    for (job, node, metric), value in {**HEALTHY, **changes}.items():
        name, _, labels = metric.rstrip('}').partition('{')
        if value is not GONE:
            yield {'series': name + braces(relabel(layout, {'job': job, 'instance': node}), labels),
                   'values': ' '.join(value) if isinstance(value, list) else f'{value}{"" if "+" in str(value) else "+0"}x{steps}'}


def promtool(directory, rule_files, step_s, test_for):
    """Runs the test that `test_for` returns for each layout."""
    file = directory / 'test.yaml'
    tests = [{'name': name, 'interval': f'{step_s}s', **test_for(layout)} for name, layout in LAYOUTS.items()]
    file.write_text(yaml.safe_dump({'rule_files': rule_files, 'evaluation_interval': f'{step_s}s', 'tests': tests}))
    done = subprocess.run([PROMTOOL, 'test', 'rules', file], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def expect_alerts(directory, changes, *alerts, step_s=60, steps=15):
    """Asserts that exactly these alerts fire after the last step. Each is (name, labels, summary without the
    cluster)."""
    def expected(name, labels, summary):
        cluster = '/'.join(labels[label] for label in ('job', 'cluster') if label in labels)
        return {'exp_labels': {**labels, **RULES[name]['labels']}, 'exp_annotations': {'summary': f'{cluster}: {summary}'}}

    def firing(layout, name):
        return [expected(name, relabel(layout, labels), summary) for alert, labels, summary in alerts if alert == name]

    assert {name for name, _, _ in alerts} <= set(RULES)
    promtool(directory, [str(FOLDER / 'alerts.yaml')], step_s, lambda layout: {
        'input_series': list(series(layout, changes, steps)),
        'alert_rule_test': [{'eval_time': f'{steps * step_s}s', 'alertname': name, 'exp_alerts': firing(layout, name)} for name in RULES]})


LIVE = {'job': 'live'}
N2 = {'job': 'live', 'instance': 'n2'}


@needs('promtool')
def test_two_healthy_clusters_fire_nothing(tmp_path):
    expect_alerts(tmp_path, {}, step_s=12 * 3600, steps=8 * 2)


@needs('promtool')
@pytest.mark.parametrize('alert, metric, value, labels, summary', [
    ('CurlewTwoLeaders', 'curlew_is_leader', 1, LIVE, 'more than one node claims to be the leader'),
    ('CurlewAccessMixed', 'curlew_access_open', 1, LIVE,
     'some nodes require tokens and others do not: clients can bypass access control'),
    ('CurlewWritesFail', 'curlew_proposals_failed_total{reason="no-leader"}', '0+1', {**N2, 'reason': 'no-leader'},
     'writes through n2 fail: no-leader'),
    ('CurlewRequestsFail', 'curlew_request_duration_seconds_count{op="read",result="failed"}', '0+60', {**N2, 'op': 'read'},
     '50% of the read requests fail on n2'),
])
def test_an_alert_fires_only_for_the_unhealthy_cluster(tmp_path, alert, metric, value, labels, summary):
    expect_alerts(tmp_path, {('live', 'n2', metric): value}, (alert, labels, summary))


@needs('promtool')
def test_lag_is_measured_against_the_nodes_of_the_same_cluster(tmp_path):
    expect_alerts(tmp_path, {('live', node, 'curlew_zxid'): 20500 for node in ('n1', 'n3')},
                  ('CurlewBehind', N2, 'n2 is 20k changes behind'))


@needs('promtool')
def test_summaries_round_their_numbers(tmp_path):
    flushes = 'curlew_wal_fsync_duration_seconds_bucket{le="%s"}'
    values = {'curlew_staleness_seconds': 12.208999999, 'curlew_leader_changes_total': '0+0.777',
              flushes % '0.25': 0, flushes % '0.5': '0+7', flushes % '+Inf': '0+7'}
    expect_alerts(tmp_path, {('live', 'n2', metric): value for metric, value in values.items()},
                  ('CurlewStale', N2, 'local reads of n2 are 12.21s old'),
                  ('CurlewElections', N2, 'n2 has seen 12 elections in 15 minutes'),
                  ('CurlewFlushSlow', N2, 'one flush in a hundred takes 497.5ms on n2'))


def test_no_summary_has_a_raw_number():
    assert [name for name, rule in RULES.items() if re.search(r'\{\{ *\$value *\}\}', rule['annotations']['summary'])] == []


@needs('promtool')
def test_sessions_that_keep_expiring_fire_but_one_killed_client_does_not(tmp_path):
    expired = ('live', 'n2', 'curlew_session_expirations_total')
    expect_alerts(tmp_path, {expired: '0 0 0 0 0 0 100 200'}, steps=9)
    expect_alerts(tmp_path, {expired: '0+8'}, ('CurlewSessionsExpire', N2, 'sessions and locks keep expiring, 40 in the last 5 minutes: '
                                               'clients die, or renew too late'))


@needs('promtool')
def test_an_upgrade_is_unfinished_in_one_cluster(tmp_path):
    expect_alerts(tmp_path, {('live', 'n2', 'curlew_release_format'): 19},
                  ('CurlewUpgradeUnfinished', LIVE, 'the cluster has not switched to the format of its release for a week'),
                  step_s=12 * 3600, steps=8 * 2)


@needs('promtool')
def test_a_fresh_backup_does_not_hide_the_old_one_of_another_cluster(tmp_path):
    backups = {('live', 'n1', 'curlew_backup_last_success_seconds'): 3 * 3600,
               ('staging', 'n1', 'curlew_backup_last_success_seconds'): 3600,
               ('staging', 'n2', 'curlew_backup_last_success_seconds'): '0+3600'}
    expect_alerts(tmp_path, backups, ('CurlewBackupOld', LIVE, 'the last backup is 1d 21h 0m 0s old'), step_s=3600, steps=48)


@needs('promtool')
def test_backup_alert_does_not_fire_for_former_labels_of_a_cluster(tmp_path):
    before = {('former', 'n1', 'up'): ['1', '1', 'stale'], ('former', 'n1', 'curlew_backup_last_success_seconds'): ['0', '3600', 'stale']}
    expect_alerts(tmp_path, before, step_s=3600, steps=48)


@needs('promtool')
@pytest.mark.parametrize('nodes, after', [(['n2'], 0), (['n2'], 2), (NODES, 2)], ids=['never up', 'one node', 'all nodes'])
@pytest.mark.parametrize('step_s, steps', [(60, 3), (12 * 3600, 30 * 2)], ids=['a minute', 'a month'])
def test_node_down_alert_fires_in_a_job_of_any_name(tmp_path, nodes, after, step_s, steps):
    expect_alerts(tmp_path, down(*nodes, after=after),
                  *[('CurlewNodeDown', {**LIVE, 'instance': node}, f'{node} does not answer scrapes') for node in nodes],
                  step_s=step_s, steps=steps)


@needs('promtool')
def test_a_cluster_that_was_never_up_fires_in_a_known_job(tmp_path):
    new = {'job': 'known', 'instance': 'n1', 'cluster': 'new'}
    expect_alerts(tmp_path, {('known', 'n1', 'curlew_node_id{cluster="old"}'): 1, ('known', 'n1', 'up{cluster="new"}'): 0},
                  ('CurlewNodeDown', new, 'n1 does not answer scrapes'))


@needs('promtool')
def test_the_alert_ends_when_the_node_is_back(tmp_path):
    expect_alerts(tmp_path, {('live', 'n2', 'up'): '1 0 0 0 0 1'}, steps=5)


@needs('promtool')
def test_the_job_curlew_needs_no_successful_scrape(tmp_path):
    expect_alerts(tmp_path, {('curlew', 'n1', 'up'): 0},
                  ('CurlewNodeDown', {'job': 'curlew', 'instance': 'n1'}, 'n1 does not answer scrapes'))


@needs('promtool')
@pytest.mark.parametrize('peers, chain, certificate, alert, summary', [
    (0, 0, 0, None, None),
    (29 * DAY, 15 * DAY, 15 * DAY, None, None),
    (27 * DAY + 900, 0, 0, 'CurlewPeerCertificateEnds', 'that n2 needs for other nodes expires in 27d 0h 0m 0s'),
    (1, 0, 0, 'CurlewPeerCertificateEnds', 'that n2 needs for other nodes has expired'),
    (0, 13 * DAY + 900, 90 * DAY, 'CurlewCertificateEnds', 'for the clients of n2 expires in 13d 0h 0m 0s'),
    (0, 1, 1, 'CurlewCertificateEnds', 'for the clients of n2 has expired'),
])
def test_a_certificate_fires_some_weeks_before_it_expires(tmp_path, peers, chain, certificate, alert, summary):
    ends = {('live', 'n2', 'curlew_peer_tls_chain_end_seconds'): peers, ('live', 'n2', 'curlew_tls_chain_end_seconds'): chain,
            ('live', 'n2', 'curlew_tls_certificate_end_seconds'): certificate}
    expect_alerts(tmp_path, ends, *([(alert, N2, f'a certificate {summary}')] if alert else []))


@needs('promtool')
def test_every_query_of_the_dashboard_runs_and_shows_only_the_chosen_cluster(tmp_path):
    def test_for(layout):
        chosen = layout('live')
        # Grafana substitutes an empty string for a variable without values.
        queries = [query.replace('$job', chosen['job']).replace('$cluster', chosen.get('cluster', '')).replace('$__rate_interval', '5m')
                   for query in QUERIES]
        behind, = [query for query in queries if 'curlew_zxid' in query]
        expected = {f'({query}) unless on (job, cluster) up{braces(chosen)}': [] for query in queries}
        expected[behind] = [{'labels': braces({**chosen, 'instance': node}), 'value': 7 * (node == 'n2')} for node in NODES]
        return {'input_series': list(series(layout, {('live', 'n2', 'curlew_zxid'): 493}, 10)),
                'promql_expr_test': [{'expr': query, 'eval_time': '10m', 'exp_samples': samples} for query, samples in expected.items()]}

    promtool(tmp_path, [], 60, test_for)


def test_every_metric_of_the_dashboard_is_selected_by_the_variables():
    variables = {variable['name']: variable['query'] for variable in DASHBOARD['templating']['list']}
    assert 'job' in variables and variables['cluster'] == 'label_values(curlew_node_id{job="$job"}, cluster)'
    for query in QUERIES:
        assert set(re.findall(r'\b(?:curlew|process)_\w+(\{[^}]*\})?', query)) == {'{job="$job",cluster="$cluster"}'}, query


def mixes_clusters(query):
    """Returns whether the query has an aggregation, a join or a function that may lose `job` or `cluster`."""
    aggregations = 'sum|min|max|avg|count|count_values|group|stddev|stdvar|quantile|topk|bottomk'
    return re.search(rf'\b({aggregations}|scalar|vector|absent|absent_over_time|without|ignoring) *\(|\b(by|on) *\((?!job, cluster\b)', query)


def test_every_aggregation_and_join_keeps_job_and_cluster():
    # This join only asks whether the job is Curlew's. Its result has all labels of `up`.
    rules = [rule['expr'].replace('up == 0 and on (job) ', 'up == 0 and ') for rule in RULES.values()]
    assert [query for query in QUERIES + rules if mixes_clusters(query)] == []
    for query in ('sum(a)', 'max by (job) (a)', 'a - on (cluster) b', 'absent(a)', 'a - scalar(b)', 'topk(1, a)', 'sum without (cluster) (a)'):
        assert mixes_clusters(query), query


def test_every_summary_begins_with_job_and_cluster():
    for name, rule in RULES.items():
        assert rule['annotations']['summary'].startswith('{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: '), name

# SPDX-License-Identifier: Apache-2.0
"""Imitates how public monitoring tools read a ZooKeeper. Each function parses a reply by the rules of its tool, and
fails where the tool would."""
import json
import re
import urllib.request

from harness.pace import patience
from harness.zookeeper.raw import ask

NOT_SERVING = 'This ZooKeeper instance is not currently serving requests'
# Members of /commands/monitor that the items of Zabbix's template "Zookeeper by HTTP" read.
ZABBIX = """approximate_data_size avg_election_time avg_fsynctime avg_latency avg_snapshottime bytes_received_count cnt_election_time
    cnt_fsynctime cnt_snapshottime commit_count connection_drop_count connection_rejected connection_revalidate_count diff_count
    ephemerals_count global_sessions local_sessions looking_count max_file_descriptor_count max_latency min_latency num_alive_connections
    open_file_descriptor_count outstanding_requests packets_received packets_sent revalidate_count snap_count uptime watch_count
    znode_count""".split()
ZABBIX_LEADER = 'learners pending_syncs quorum_size synced_followers synced_non_voting_followers synced_observers'.split()


def word(node, letters):
    return ask(node.port, letters.encode(), host=getattr(node, 'host', '127.0.0.1'))


def command(port, name, host='127.0.0.1'):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f'http://{host}:{port}/commands/{name}', timeout=patience(10)) as reply:
        return json.load(reply)


def datadog_stat(text):
    """Parses `stat` like Datadog's agent, which finds the version by name, skips the clients, and takes all other
    values by position. None means `inactive`."""
    version = re.match('Zookeeper version: ([^,]+)', text)
    if not version:
        return None
    latency, received, sent, connections, outstanding, zxid, mode, nodes = (
        value.strip() for _, value in (line.split(':') for line in text.partition('\n\n')[2].splitlines()[:8]))
    least, average, most = map(float, latency.split('/'))
    return {'version': version.group(1).split('-')[0], 'latency': (least, average, most), 'received': int(received), 'sent': int(sent),
            'connections': int(connections), 'outstanding': int(outstanding), 'zxid': int(zxid, 16), 'mode': mode, 'nodes': int(nodes)}


def datadog_mntr(text):
    """Datadog skips the first line, and lines that do not have two words. All values except the state must be
    numbers."""
    pairs = [line.split() for line in text.splitlines()[1:] if len(line.split()) == 2]
    return {name: value if name == 'zk_server_state' else int(float(value)) for name, value in pairs}


def telegraf(text):
    """Telegraf drops the whole reply if one line does not match. A field that has only digits becomes an integer."""
    pairs = [re.match(r'zk_(\w+)\s+([\w.\-]+)', line).groups() for line in text.splitlines()]
    return {name: int(value) if value.isdigit() else value for name, value in pairs}


def zabbix(port, host='127.0.0.1'):
    monitor, connections = command(port, 'monitor', host), command(port, 'connections', host)
    values = {name: monitor[name] + 0 for name in ZABBIX + (ZABBIX_LEADER if monitor['server_state'] == 'leader' else [])}
    return {**values, 'server_state': monitor['server_state'], 'version': re.match('[0-9.]+', monitor['version']).group(),
            'clients': connections['connections'] + connections['secure_connections']}


def mntr(node):
    """Returns the values of `mntr`, or an empty dict if the node is not serving."""
    text = word(node, 'mntr')
    return {} if text == f'{NOT_SERVING}\n' else telegraf(text)

"""Has earlier releases write the logs that ReleasedLogsTest replays (README.md).

    python3 -B record_logs.py DIR NAME...     DIR: a folder for the nodes' files; NAME: a function below, with hyphens

Each runs a single node on port 20660, writes to it over HTTP and stops it, whereupon it takes a snapshot.
The log and that snapshot of shard 0 are packed into NAME.zip, which must not exist yet.
"""
import glob
import json
import os
import random
import shutil
import struct
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import zipfile

import check

LOGS = os.path.join(check.HERE, "../../raft-statemachine/src/test/resources/released-logs")
PORT = 20660
URL = "http://127.0.0.1:%d" % PORT
VERSIONS = {"a08e595": 1, "0.1.0": 5, "0.2.0": 11, "0.3.0": 13, "0.4.0": 16}
SECOND, MINUTE, HOUR = 1000, 60_000, 3_600_000
START = 1_704_067_200_000  # all times below count from this midnight
STALE = struct.pack("<Q", 0x7ff0000000000002)


# ---- remote write 2.0

def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def number(field, n):
    return varint(field << 3) + varint(n)


def double(field, value):
    return varint(field << 3 | 1) + (STALE if value is STALE else struct.pack("<d", value))


def sized(field, data):
    return varint(field << 3 | 2) + varint(len(data)) + data


def series(name, samples=(), start=None, histograms=(), exemplars=(), help="", **labels):
    """Samples, histograms and exemplars are pairs of a time and a value; that of a histogram is its sum."""
    def encode(symbol):
        pairs = sorted({"__name__": name, **labels}.items())
        out = sized(1, b"".join(symbol(text) for pair in pairs for text in pair))
        for at, value in samples:
            out += sized(2, double(1, value) + number(2, START + at) + (b"" if start is None else number(3, START + start)))
        for at, value in histograms:
            out += sized(3, number(1, 0) + double(3, value) + number(15, START + at))
        out += b"".join(sized(4, double(2, value) + number(3, START + at)) for at, value in exemplars)
        return out + (sized(5, number(1, 2) + varint(3 << 3) + symbol(help)) if help else b"")
    return encode


def write(*all_series, tenant=None):
    symbols = {"": 0}
    rows = b"".join(sized(5, each(lambda text: varint(symbols.setdefault(text, len(symbols))))) for each in all_series)
    body = b"".join(sized(4, text.encode()) for text in symbols) + rows
    snappy = varint(len(body)) + b"\xfc" + struct.pack("<I", len(body) - 1) + body  # one literal
    headers = {"Content-Type": "application/x-protobuf;proto=io.prometheus.write.v2.Request", "Content-Encoding": "snappy"}
    request = urllib.request.Request(URL + "/api/v1/write", snappy, headers | ({"X-Scope-OrgID": tenant} if tenant else {}))
    try:
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()
    except urllib.error.HTTPError as e:
        if e.code not in (400, 429):
            raise check.Failed("a write got %d: %s" % (e.code, e.read()))
        check.say("  refused: %.160s" % e.read().decode())


# ---- a node

def post(path, **params):
    status, body = check.ask(PORT, "/api/v1/" + path, params.items(), post=True)
    if status not in (200, 204):
        raise check.Failed("%s got %d: %.300s" % (path, status, body))
    return body


def status():
    answer = json.loads(check.ask(PORT, "/api/v1/cluster/status")[1])
    return answer.get("data", answer)


def settle():
    """Waits until the leader has nothing more to order, such as cuts and merges."""
    before = None
    while before != (before := status()["appliedIndex"]):
        time.sleep(4)


class Node:
    def __init__(self, top):
        self.top, self.nodes = top, check.Nodes(None, top, [PORT])
        self.data = os.path.join(top, "node1", "data")

    def start(self, release, shards=1, **settings):
        build = subprocess.run([os.path.join(check.HERE, "build"), release], check=True, stdout=subprocess.PIPE, text=True)
        self.nodes.launcher = build.stdout.split()[-1]
        os.makedirs(os.path.dirname(self.data), exist_ok=True)
        with open(os.path.join(self.top, "node1", "node.conf"), "w") as f:
            f.write('raft-tsdb {\n http-address = "127.0.0.1:%d"\n raft-address = "127.0.0.1:%d"\n shards = %d\n admin-api = true\n'
                    ' self-monitoring.enabled = false\n storage.free-bytes-margin = 16MiB\n}\n' % (PORT, PORT + 1000, shards))
        self.nodes.start()
        while status()["clusterVersion"] < VERSIONS[release]:
            time.sleep(0.2)
        post("cluster/settings", retention_time="none", **settings)

    def upgrade(self, release):
        """After a kill, so that no snapshot lets the node purge its log."""
        self.nodes.ps[0].kill()
        self.nodes.stop()
        self.start(release)

    def restore(self, release, *all_series):
        """Starts as a new node, with the backup of another that has these series."""
        self.start(release)
        write(*all_series)
        post("admin/tsdb/snapshot")
        self.nodes.stop()
        backups = shutil.move(os.path.join(self.data, "backups"), self.top)
        shutil.rmtree(self.data)
        self.start(release)
        check.command(self.nodes.launcher, "restore", "--from", glob.glob(backups + "/*")[0], "--url", URL)

    def pack(self, archive):
        shard = os.path.join(self.data, "shard-0")
        snapshot = max(glob.glob(shard + "/snapshots/*"), key=lambda path: int(path.split("_")[-1]))
        with zipfile.ZipFile(archive, "x", zipfile.ZIP_DEFLATED, compresslevel=9) as out:
            for path in sorted(glob.glob(shard + "/raft/*/current/log_*")):
                out.write(path, "log/" + os.path.basename(path))
            for path in sorted(filter(os.path.isfile, glob.glob(snapshot + "/**", recursive=True))):
                out.write(path, os.path.relpath(path, shard))


def clock(*times):
    write(series("clock", [(at, 1) for at in times]))


# ---- the logs

def backlog(node):
    node.start("a08e595")
    clock(4 * HOUR, 4 * HOUR + 2 * MINUTE)
    write(series("late", [(2 * HOUR, 1)]))  # refused, so the next series gets its ref
    write(series("next", [(4 * HOUR, 2)]))
    write(series("next", [(4 * HOUR + MINUTE, 3)]))
    clock(4 * HOUR + MINUTE)  # out of order


def backlog_after_restore(node):
    node.restore("a08e595", series("restored", [(4 * HOUR, 1)]))
    write(series("late", [(4 * HOUR - MINUTE, 1)]))
    clock(4 * HOUR + MINUTE)


def scrape_pairs(seed):
    """Two servers scrape 24 targets. Each has outages, and periods in which its samples are delayed."""
    draw = random.Random(seed)
    deliveries = {}
    for target in range(24):
        interval = draw.choice([15, 30, 60, 120, 300]) * SECOND
        for replica in "ab":
            at, mode, left, due = draw.randrange(interval), "well", 0, 0
            for _ in range(40):
                if left == 0:
                    mode, left = draw.choice(["well", "well", "absent", "delayed", "delayed", "lost"]), draw.randint(1, 7)
                    due = max(due, at + (left + draw.randint(0, 8)) * interval if mode == "delayed" else 0)
                    is_first = True
                value = (0 if target % 3 == 0 else STALE) if mode == "lost" else 1
                if mode != "absent" and (value is not STALE or is_first):
                    batch = deliveries.setdefault((max(at, due) // (20 * SECOND), replica), {})
                    batch.setdefault(target, []).append((at, value))
                at, left, is_first = at + interval // draw.choice([1] * 12 + [4]), left - 1, False
    for (_, replica), targets in sorted(deliveries.items()):
        write(*(series(["up", "floats", "histograms"][target % 3], target=str(target), cluster="c", __replica__=replica,
                       **{"histograms" if target % 3 == 2 else "samples": samples}) for target, samples in targets.items()))


def pair(name, replica, *times):
    write(series(name, [(at, ord(replica)) for at in times], cluster="c", __replica__=replica))


def first_ha_pairs(node):
    node.start("0.1.0", out_of_order_window="12h")
    scrape_pairs(1)
    # An out-of-order sample keeps a series in the Head when its others are cut off.
    pair("cut", "a", 5 * HOUR, 5 * HOUR + MINUTE, 5 * HOUR + 2 * MINUTE)
    pair("cut", "a", 5 * HOUR - MINUTE)
    clock(7 * HOUR, 10 * HOUR)
    settle()
    pair("cut", "b", 5 * HOUR + 2 * MINUTE + SECOND, 5 * HOUR + 10 * MINUTE)
    pair("late", "a", 5 * HOUR, 5 * HOUR + MINUTE)
    pair("late", "b", 5 * HOUR + SECOND, 5 * HOUR + 10 * MINUTE)


def outdated_series_counts(node):
    node.start("0.1.0", out_of_order_window="390m", max_global_series_per_metric="2")
    clock(*range(0, 11 * HOUR, HOUR))
    settle()
    write(*(series("limited", [(3 * HOUR + 45 * MINUTE, 1)], id=each) for each in "ab"))
    clock(10 * HOUR + 40 * MINUTE)  # both leave the Head with the out-of-order samples, and still count
    settle()
    write(series("limited", [(10 * HOUR, 2)], id="c"), series("next", [(10 * HOUR, 3)]))
    write(series("next", [(10 * HOUR + MINUTE, 4)]))


def start_of_digest(node):
    node.start("0.1.0")
    clock(0)
    clock(MINUTE)
    node.upgrade("0.2.0")
    clock(2 * MINUTE)


def unlimited_deletes(node):
    node.start("0.1.0")
    write(*(series("deleted", [(0, 1), (6 * HOUR, 2)], id=str(each)) for each in range(20)))
    settle()
    for each in range(20):  # together above 16 MiB
        post("admin/tsdb/delete_series", **{"match[]": 'deleted{id="%d",pad!="%s"}' % (each, "x" * 900_000)})


def deleted_series_count(node):
    node.start("0.1.0", max_global_series_per_user="3")
    write(*(series("limited", [(0, 1)], id=each) for each in "ab"))
    post("admin/tsdb/delete_series", **{"match[]": 'limited{id="a"}'})
    write(*(series("limited", [(MINUTE, 2)], id=each) for each in "cd"))


def start_zeros(node):
    node.start("0.1.0")
    write(series("counter", [(2 * MINUTE, 5)], start=MINUTE))
    write(series("counter", [(MINUTE, 3), (3 * MINUTE, 6)]))  # the zero stays


def start_zeros_after_restore(node):
    node.restore("0.1.0", series("restored", [(4 * HOUR, 1)]))
    node.upgrade("0.2.0")
    write(series("counter", [(4 * HOUR + MINUTE, 5)], start=4 * HOUR - MINUTE))  # its zero is stored


def unshared_exemplars(node):
    node.start("0.2.0", shards=4, max_global_series_per_user="1000")  # with a limit, the settings name the shards
    for each in range(8):
        write(series("traced", [(0, 1)], id=str(each)))
    for each in range(8):
        write(series("traced", [(MINUTE, 1)], exemplars=[(at, 1) for at in range(26_000)], id=str(each)))


def first_block_writer(node):
    node.start("0.2.0")
    write(*(series("cut", [(at, 1) for at in range(0, 2 * HOUR, 10 * MINUTE)], id=each) for each in ["kept", "deleted"]))
    post("admin/tsdb/delete_series", **{"match[]": 'cut{id="deleted"}'})
    clock(6 * HOUR)


def beginning_of_history(node):
    node.start("0.2.0")
    clock(3 * HOUR)
    node.upgrade("0.3.0")
    clock(4 * HOUR)


def limits_without_margin(node):
    node.start("0.2.0", shards=2, max_global_series_per_user="10")
    write(*(series("limited", [(0, 1)], id=str(each)) for each in range(30)))


def unmarked_filled_gaps(node):
    node.start("0.3.0")
    scrape_pairs(2)
    # Both servers fill the gap of the owner, one after the other.
    pair("gap", "a", *(4 * HOUR + minute * MINUTE for minute in [0, 1, 2, 10, 11]))
    pair("gap", "b", *(4 * HOUR + minute * MINUTE + 5 * SECOND for minute in range(3, 9)))
    pair("gap", "a", *(4 * HOUR + minute * MINUTE for minute in range(3, 10)))


def unshared_metadata(node):
    node.start("0.3.0", tenant_label="team")
    for tenant in "abcdef":  # each within its share, and together above 16 MiB
        for first in range(0, 190, 38):
            write(*(series("m%d" % each, [(0, 1)], help="x" * 16_000) for each in range(first, first + 38)), tenant=tenant)


def limited_backlog(node):
    node.start("0.4.0")
    clock(5 * HOUR)
    write(series("late", [(HOUR, 1)]), series("next", [(5 * HOUR, 2)]))  # the first is refused, and the second gets its ref


def repeat_stays_deleted(node):
    node.start("0.4.0")
    write(series("deleted", [(0, 1), (MINUTE, 2)]))
    post("admin/tsdb/delete_series", **{"match[]": "deleted"})
    write(series("deleted", [(0, 1), (MINUTE, 3)]))


def exemplars_stay(node):
    node.start("0.4.0")
    write(series("deleted", [(0, 1)], exemplars=[(0, 1)]))
    post("admin/tsdb/delete_series", **{"match[]": "deleted"})


def zero_at_every_restart(node):
    node.start("0.4.0")
    write(series("observed_total", [(2 * MINUTE, 500), (20 * MINUTE, 590)], start=MINUTE))
    write(series("observed_total", [(22 * MINUTE, 600)], start=21 * MINUTE))


def holes_of_pairs(node):
    node.start("0.4.0")
    scrape_pairs(3)
    # After a takeover, the time before the series' first sample is no longer filled.
    pair("early", "a", *(4 * HOUR + minute * MINUTE for minute in range(10, 15)))
    pair("early", "b", *(4 * HOUR + minute * MINUTE for minute in range(17, 20)))
    pair("early", "a", *(4 * HOUR + minute * MINUTE for minute in range(5)))


def surplus_replicas(node):
    node.start("0.4.0", tenant_label="team")
    names = [str(each) for each in range(6553)]  # as many as a tenant may have
    for first in range(0, len(names), 1000):
        write(*(series("m", [(0, 1)], id=name, cluster="c", __replica__=name) for name in names[first:first + 1000]), tenant="t")
    for at, replica in enumerate("ab"):  # neither gets an id, and both are stored
        write(series("doubled", [(at * SECOND, 1)], cluster="c", __replica__=replica), tenant="t")


def late_series_count(node):
    node.start("0.4.0", max_global_series_per_user="3", out_of_order_window="1d")
    clock(12 * HOUR)
    write(*(series("ended", [(HOUR, 1)], id=each) for each in "ab"))
    write(series("current", [(12 * HOUR, 1)]))


def second_block_writer(node):
    node.start("0.4.0")
    write(series("cut", [(at, 1) for at in range(0, 2 * HOUR, 10 * MINUTE)]))
    clock(6 * HOUR)


def import_without_cut(node):
    node.start("0.4.0")
    clock(2 * HOUR)
    clock(HOUR)  # out of order, and stays in the Head
    samples = os.path.join(node.top, "samples.om")
    with open(samples, "w") as f:
        f.writelines("imported 1 %d\n" % ((START + at) // SECOND) for at in [30 * MINUTE, 90 * MINUTE])
        f.write("# EOF\n")
    check.command(node.nodes.launcher, "import", samples, "--url", URL)


def main():
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    for name in sys.argv[2:]:
        check.say(name)
        node = Node(os.path.join(os.path.abspath(sys.argv[1]), name))
        os.makedirs(node.top)
        try:
            globals()[name.replace("-", "_")](node)
            settle()
        finally:
            node.nodes.stop()
        node.pack(os.path.join(LOGS, name + ".zip"))


if __name__ == "__main__":
    main()

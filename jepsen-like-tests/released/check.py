#!/usr/bin/env python3
"""Opens a copy of a data directory that a released version wrote, and compares what it answers with what was stored then.

    check.sh LAUNCHER DIR [NAME...]     LAUNCHER: raft-tsdb; DIR: a folder for the copies, made if missing and left empty
                                        NAME: an archive in this directory (default: all)

Exit code 0 only when every answer is equal. Python 3 and zstd, no packages. Ports: NAME.json has them ("ports"; Raft: + 1000).
An archive of a bucket also needs SeaweedFS's weed, in SEAWEEDFS_HOME or on the PATH, and is skipped without it.
Times are absolute, no cluster has a retention, and the nodes write nothing but the results of rules.
CHECK_QUICK=1 leaves out the new sample and the restart after it, CHECK_KEEP=1 keeps the copy, CHECK_WAIT (180) is for slow machines.
CHECK_SHARDS=N also splits the cluster into N shards after the first comparison, and compares again.
`--record` stores the answers in NAME.json instead of comparing them: only for a new archive (README.md).
"""
import hashlib
import json
import math
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
import urllib.error
import urllib.parse
import urllib.request

import bucket

HERE = os.path.dirname(os.path.abspath(__file__))
WAIT = float(os.environ.get("CHECK_WAIT", "180"))


def say(s):
    print(s, flush=True)


def ask(port, path, params=(), post=False, timeout=60, tenant=None):
    """(status, answer); 0 where nobody answers."""
    enc = urllib.parse.urlencode(list(params))
    url = "http://127.0.0.1:%d%s" % (port, path)
    req = urllib.request.Request(url + ("?" + enc if enc and not post else ""), data=enc.encode() if post else None,
                                 headers={"X-Scope-OrgID": tenant} if tenant else {})
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(req, timeout=timeout) as r:
            return r.status, r.read()
    except urllib.error.HTTPError as e:
        return e.code, e.read()
    except OSError as e:
        return 0, str(e).encode()


# ---- answers in a form that may be compared: only what an answer says, not how it is laid out

def labels(m):
    return ",".join("%s=%s" % (k, json.dumps(v)) for k, v in sorted(m.items()))


def digest(points):
    return "%d points, %s" % (len(points), hashlib.sha256(json.dumps(points, sort_keys=True).encode()).hexdigest()[:32])


def plain(kind, data):
    if kind == "raw":                                    # each series' samples, bit for bit, as a number and a hash
        return {labels(r["metric"]): digest(r.get("values", []) + r.get("histograms", [])) for r in data["result"]}
    if kind == "query":
        if data["resultType"] in ("scalar", "string"):
            return data["result"]
        return {labels(r["metric"]): [r.get("value"), r.get("values"), r.get("histogram"), r.get("histograms")]
                for r in data["result"]}
    if kind == "series":
        return sorted(labels(x) for x in data)
    if kind == "settings":
        return {k: v for k, v in data.get("settings", data).items() if k in ("block_range", "out_of_order_window", "retention_time", "retention_size",
                                                       "block_range_factor")}
    if kind == "newer-settings":
        return {k: v for k, v in data.get("settings", data).items() if k in ("ha_replica_label", "ha_cluster_label", "evaluation_interval",
                                                       "external_labels", "receive_relabel_configs", "retention_time")}
    if kind == "protocol-settings":
        return {k: data["settings"].get(k) for k in ("influx_bucket_label", "promote_resource_attributes", "otlp_instance_from_host",
                                                     "start_time_zeros")}
    if kind == "resource-settings":
        return {k: data["settings"].get(k) for k in ("promote_resource_attributes", "ignore_resource_attributes")}
    if kind == "source-settings":
        return {k: data["settings"].get(k) for k in ("distinct_sources", "promote_resource_attributes", "otlp_instance_from_host")}
    if kind == "history-settings":
        return {k: data["settings"].get(k) for k in ("block_encoding", "retention_filter")}
    if kind == "tenant-settings":                        # not their series in the Head, which a new sample has cut off
        return {k: v for k, v in data["settings"].items() if k in ("tenant_label", "max_series_per_tenant", "max_series_overrides",
                                                                   "max_tenants", "max_tenant_label_bytes", "max_exemplars_per_tenant")}
    if kind == "tenant-limits":
        return {k: v for k, v in data["settings"].items() if k.startswith(("max_rules_per", "max_sample_rate_per", "max_query_samples_per",
                                                                           "max_series_per", "max_series_overrides"))}
    if kind == "rules":
        return {g["file"] + "/" + g["name"]: [g["interval"]] + [[r["name"], r["query"], r.get("labels"), r.get("duration")] for r in g["rules"]]
                for g in data["groups"]}
    if kind == "alerts":
        return digest(sorted([labels(a["labels"]), a["annotations"], a["state"], a["activeAt"]] for a in data["alerts"]))
    if kind == "exemplars":
        return {labels(x["seriesLabels"]): sorted(
            [[e["timestamp"], e["value"], labels(e["labels"])] for e in x["exemplars"]]) for x in data}
    return data


def equal(a, b):
    """Computed values, which are strings, may differ in the last places: a later version may add up in another order.
    Timestamps are numbers, and raw samples are hashes."""
    if isinstance(a, dict) and isinstance(b, dict):
        return a.keys() == b.keys() and all(equal(a[k], b[k]) for k in a)
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(map(equal, a, b))
    if a == b or not (isinstance(a, str) and isinstance(b, str)):
        return a == b
    try:
        x, y = float(a), float(b)
    except ValueError:
        return False
    return math.isclose(x, y, rel_tol=1e-9) or (math.isnan(x) and math.isnan(y))


def answer(port, q):
    """Asks until it is answered (a cluster that has just started may say 503)."""
    end = time.monotonic() + WAIT
    while True:
        st, body = ask(port, q["path"], [tuple(p) for p in q["params"]], tenant=q.get("tenant"))
        if st == 200:
            j = json.loads(body)
            return plain(q["kind"], j.get("data", j))
        if st not in (0, 503) or time.monotonic() > end:
            raise Failed("%s %s at %d: HTTP %d: %s" % (q["path"], q["params"], port, st, body[:300].decode("utf-8", "replace")))
        time.sleep(0.5)


def differences(want, got):
    if isinstance(want, dict) and isinstance(got, dict):
        for k in sorted(set(want) | set(got)):
            if k not in got:
                yield "missing: %s" % k
            elif k not in want:
                yield "not expected: %s" % k
            elif not equal(want[k], got[k]):
                yield "%s\n      expected %.300s\n      is       %.300s" % (k, want[k], got[k])
    else:
        yield "expected %.500s\n      is       %.500s" % (want, got)


# ---- nodes

class Nodes:
    def __init__(self, launcher, top, ports):
        self.launcher, self.top, self.ports, self.ps = launcher, top, ports, []

    def start(self):
        """Each as a server of its own, with the configuration that it had, at the path where the copy is now."""
        for i, port in enumerate(self.ports):
            d = os.path.join(self.top, "node%d" % (i + 1))
            with open(os.path.join(d, "node.conf")) as f:
                conf = [x for x in f if "storage.path" not in x and not x.startswith("#")]
            at = len(conf) - 1
            while conf[at].strip() != "}":
                at -= 1
            conf.insert(at, "  storage.path = %s\n" % json.dumps(os.path.join(d, "data")))
            with open(os.path.join(d, "here.conf"), "w") as f:
                f.writelines(conf)
            with open(os.path.join(d, "check.log"), "ab") as log:
                self.ps.append(subprocess.Popen(shlex.split(self.launcher) + ["server", "--config", f.name],
                                                stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=d))
        end = time.monotonic() + WAIT
        left = dict(enumerate(self.ports))
        while left:
            for i, port in list(left.items()):
                if self.ps[i].poll() is not None:
                    raise Failed("node%d ended with exit code %d\n%s" % (i + 1, self.ps[i].returncode, self.log(i)))
                if ask(port, "/-/ready", timeout=5)[0] == 200:
                    del left[i]
            if left and time.monotonic() > end:
                raise Failed("not ready within %d s: %s\n%s" % (WAIT, [i + 1 for i in left], self.log(min(left))))
            time.sleep(0.2)

    def log(self, i):
        with open(os.path.join(self.top, "node%d" % (i + 1), "check.log"), errors="replace") as f:
            return "".join("      " + x for x in f.readlines()[-12:])

    def stop(self):
        for p in self.ps:
            if p.poll() is None:
                p.send_signal(signal.SIGTERM)
        bad = []
        for i, p in enumerate(self.ps):
            try:
                p.wait(60)
            except subprocess.TimeoutExpired:
                p.kill()
                p.wait()
            if p.returncode not in (0, 143, -15):
                bad.append("node%d ended with %d" % (i + 1, p.returncode))
        self.ps = []
        return bad


class Failed(Exception):
    pass


def unpack(name, to):
    os.makedirs(to)
    z = subprocess.Popen(["zstd", "-dc", "--long=27", os.path.join(HERE, name + ".tar.zst")], stdout=subprocess.PIPE)
    t = subprocess.run(["tar", "-xf", "-", "-C", to], stdin=z.stdout)
    z.stdout.close()
    if z.wait() or t.returncode:
        raise Failed("%s.tar.zst can't be unpacked" % name)


def compare(spec, ports, record, title):
    """Every question to one node, in turn, and the raw ones to all."""
    bad = 0
    for k, q in enumerate(spec["questions"]):
        for port in ports if q["kind"] == "raw" and not record else [ports[k % len(ports)]]:
            got = answer(port, q)
            if record:
                q["expected"] = got
            elif not equal(q["expected"], got):
                bad += 1
                say("  DIFFERS %s: %s, node at %d" % (title, q["name"], port))
                for d, _ in zip(differences(q["expected"], got), range(5)):
                    say("    " + d)
    return bad


def read_new_sample(ports):
    q = {"kind": "query", "path": "/api/v1/query", "params": [["query", "count(last_over_time(released_check[1h]))"]]}
    for port in ports:
        if [series[0][1] for series in answer(port, q).values()] != ["1"]:
            raise Failed("the node at %d lacks the new sample" % port)


def command(launcher, *arguments):
    r = subprocess.run([*shlex.split(launcher), *arguments], capture_output=True, text=True, env=bucket.environment())
    if r.returncode:
        raise Failed("%s ended with %d: %s%s" % (arguments[0], r.returncode, r.stdout, r.stderr))


def restore_from_bucket(launcher, top, prefix, url):
    """Restores the newest backup, and verifies the others."""
    objects = os.path.join(top, "bucket")
    source = "s3://%s/%s" % (bucket.NAME, prefix)
    try:
        with bucket.serving(objects, os.path.join(top, "seaweedfs"), WAIT):
            for description in sorted(os.listdir(os.path.join(objects, prefix, "backups")))[:-1]:
                command(launcher, "backups", "verify", source + "/" + os.path.splitext(description)[0], *bucket.OPTIONS)
            command(launcher, "restore", "--from", source, "--latest", "--scratch", top, "--url", url, *bucket.OPTIONS)
    except OSError as e:
        raise Failed("the bucket: %s" % e)


def check(launcher, scratch, name, record=False):
    with open(os.path.join(HERE, name + ".json")) as f:
        spec = json.load(f)
    if spec.get("bucket") and not bucket.program():
        say("skipped: %s: no weed in SEAWEEDFS_HOME or on the PATH (conda-forge: seaweedfs)" % name)
        return 0
    top = os.path.join(os.path.abspath(scratch), name)
    ports = spec["ports"]
    url = "http://127.0.0.1:%d" % ports[0]
    shutil.rmtree(top, ignore_errors=True)
    unpack(name, top)
    nodes = Nodes(launcher, top, ports)
    bad = 0
    try:
        nodes.start()
        if spec.get("restore"):
            # a new cluster, and the backup brought into it by the command
            command(launcher, "restore", "--from", os.path.join(top, spec["restore"]), "--url", url)
        if spec.get("bucket"):
            restore_from_bucket(launcher, top, spec["bucket"], url)
        bad += compare(spec, ports, record, "as it was")
        if not record and os.environ.get("CHECK_SHARDS"):
            command(launcher, "scale-out", "--yes", "--shards", os.environ["CHECK_SHARDS"], "--url", url)
            bad += compare(spec, ports, False, "after a split")
        if not record and not os.environ.get("CHECK_QUICK"):
            # it takes samples too, and the old ones stay what they were, also after a restart of all nodes
            line = "released_check{run=\"%d\"} 1 %d\n" % (os.getpid(), int(time.time() * 1000))
            end = time.monotonic() + WAIT
            while True:
                req = urllib.request.Request("http://127.0.0.1:%d/api/v1/import/prometheus" % ports[-1], data=line.encode(),
                                             headers={"Content-Type": "text/plain"})
                try:
                    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(req, timeout=30):
                        break
                except OSError as e:
                    if time.monotonic() > end:
                        raise Failed("takes no new sample: %s %s" % (e, getattr(e, "read", bytes)()[:300]))
                    time.sleep(1)
            read_new_sample(ports)
            for p in nodes.stop():
                raise Failed(p)
            nodes.start()
            read_new_sample(ports)
            bad += compare(spec, ports, False, "after a new sample and a restart")
        elif record:
            with open(os.path.join(HERE, name + ".json"), "w") as f:
                json.dump(spec, f, indent=1, sort_keys=True)
                f.write("\n")
    except Failed as e:
        say("  FAILED %s" % e)
        bad += 1
    finally:
        for p in nodes.stop():
            say("  FAILED " + p)
            bad += 1
        if not os.environ.get("CHECK_KEEP"):
            shutil.rmtree(top, ignore_errors=True)
    say("%s: %s" % (name, "recorded" if record else "%d questions, %s" % (
        len(spec["questions"]), "all equal" if not bad else "%d DIFFER OR FAILED" % bad)))
    return bad


def main():
    args = [a for a in sys.argv[1:] if a != "--record"]
    if len(args) < 2:
        sys.exit(__doc__)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if "--record" in sys.argv and len(args) != 3:
        sys.exit("--record needs exactly one NAME, so that it overwrites no other archive's answers")
    names = args[2:] or sorted(x[:-len(".tar.zst")] for x in os.listdir(HERE) if x.endswith(".tar.zst"))
    bad = sum(check(args[0], args[1], n, "--record" in sys.argv) for n in names)
    sys.exit(1 if bad or not names else 0)


if __name__ == "__main__":
    main()

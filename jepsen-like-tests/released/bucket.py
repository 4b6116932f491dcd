"""Serves a folder as an S3 bucket on loopback, with SeaweedFS."""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import time
import urllib.request

NAME = "released"
PORT = 20620  # and the next seven
ENDPOINT = "http://127.0.0.1:%d" % PORT
OPTIONS = ["--s3-endpoint", ENDPOINT, "--s3-path-style", "--s3-region", "us-east-1"]
KEY, SECRET = "tests", "the-secret-of-the-tests"


def program():
    return shutil.which("weed", path=os.environ.get("SEAWEEDFS_HOME", "")) or shutil.which("weed")


def environment():
    """With this, a command uses none of the user's credentials and never asks for instance metadata."""
    return dict({k: v for k, v in os.environ.items() if not k.startswith("AWS_")},
                AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET, AWS_EC2_METADATA_DISABLED="true")


def put(path, content):
    request = urllib.request.Request(ENDPOINT + "/" + path, content, {"Content-Type": "application/octet-stream"}, method="PUT")
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()


@contextlib.contextmanager
def serving(folder, scratch, wait_seconds):
    """Each file below the folder is an object. Raises OSError if the server does not take them."""
    scratch = pathlib.Path(scratch)
    scratch.mkdir()
    (scratch / "s3.json").write_text(json.dumps({"identities": [
        {"name": "anonymous", "actions": ["Admin"]},  # put() signs nothing
        {"name": KEY, "actions": ["Admin"], "credentials": [{"accessKey": KEY, "secretKey": SECRET}]}]}))
    ports = [part + kind for part in ("s3", "master", "volume", "filer") for kind in (".port", ".port.grpc")]
    with open(scratch / "log", "wb") as log:
        server = subprocess.Popen(
            [program(), "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
             "-master.peers=none", "-master.volumeSizeLimitMB=1024", "-volume.max=50", "-s3", "-s3.config=s3.json",
             "-s3.port.iceberg=0", *("-%s=%d" % (name, PORT + i) for i, name in enumerate(ports))],
            cwd=scratch, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
    try:
        end = time.monotonic() + wait_seconds
        while True:
            try:
                put(NAME, b"")
                break
            except OSError as e:
                if server.poll() is not None or time.monotonic() > end:
                    raise OSError("SeaweedFS did not start: %s\n%s" % (e, (scratch / "log").read_text(errors="replace")[-2000:]))
                time.sleep(0.2)
        for file in pathlib.Path(folder).rglob("*"):
            if file.is_file():
                put("%s/%s" % (NAME, file.relative_to(folder)), file.read_bytes())
        yield
    finally:
        server.kill()
        server.wait()

# test_web.py: npx devcluster run -- pytest
import json, os, time
from urllib.request import Request, urlopen

APP = os.environ["MARATHON_URL"] + "/v2/apps//web"

def test_the_app_answers():
    server = "exec python3 -m http.server $PORT0 --bind $HOST"
    check = {"protocol": "MESOS_HTTP", "path": "/", "intervalSeconds": 1, "delaySeconds": 0}
    app = {"id": "/web", "cmd": server, "cpus": 0.1, "mem": 64, "healthChecks": [check]}
    urlopen(Request(APP, json.dumps(app).encode(), {"Content-Type": "application/json"}, method="PUT"))
    ends = time.monotonic() + 60
    while (now := json.load(urlopen(APP))["app"])["tasksHealthy"] == 0:
        assert time.monotonic() < ends, now
        time.sleep(0.1)
    task = now["tasks"][0]
    assert urlopen(f"http://{task['host']}:{task['ports'][0]}/").status == 200

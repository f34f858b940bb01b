# devcluster run -- pytest
import os, requests
from kazoo.client import KazooClient

def test_deploy():
    app = {"id": "/job", "cmd": "sleep 1000", "cpus": 0.1, "mem": 16}
    answer = requests.put(os.environ["MARATHON_URL"] + "/v2/apps//job", json=app)
    assert answer.status_code in (200, 201)

def test_zookeeper():
    zk = KazooClient(hosts=os.environ["ZK_HOSTS"])
    zk.start()
    zk.create("/mine", b"x")
    assert zk.get("/mine")[0] == b"x"
    zk.stop()

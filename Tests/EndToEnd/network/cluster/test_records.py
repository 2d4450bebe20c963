"""Services whose endpoints no selector finds reach the kernel of every node all the same."""

import lab
from places import TCP, Place

NODES = ("n1", "n2", "n3")


def connects(place, address):
    with place.socket(TCP) as client:
        return client.connect_ex((address, 80)) == 0


class HandWrittenEndpoints(lab.Case):
    def test_carry_traffic_until_they_are_deleted(self):
        self.create(lab.pod("db", "exec nc -ll -p 5432 -e hostname"))
        address = self.create({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "db"},
                               "spec": {"ports": [{"port": 80}]}})["spec"]["clusterIP"]
        subset = {"addresses": [{"ip": self.wait("db")["status"]["podIP"]}],
                  "ports": [{"port": 5432}]}
        self.cluster.call("POST", self.path("endpoints"), {
            "apiVersion": "v1", "kind": "Endpoints", "metadata": {"name": "db"},
            "subsets": [subset]})
        nodes = [Place.of_node(self.cluster, name) for name in NODES]
        lab.until(lambda: all(connects(node, address) for node in nodes), "connections")

        self.delete("db", "endpoints")
        lab.until(lambda: not any(connects(node, address) for node in nodes), "refusals")

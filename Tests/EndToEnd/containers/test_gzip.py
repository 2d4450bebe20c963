"""The API server compresses large answers for clients that are not on loopback. That takes a second
address, which the lab's own network can have."""

import gzip
import http.client
import random

import lab

ELSEWHERE = "198.51.100.7"


class Answers(lab.Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        lab.run("ip", "address", "add", f"{ELSEWHERE}/32", "dev", "lo")
        cls.addClassCleanup(lab.run, "ip", "address", "delete", f"{ELSEWHERE}/32", "dev", "lo")
        noise = random.Random(1)
        for size, count, text_bytes in (("large", 8, 300_000), ("small", 130, 2)):
            cls.create(*({"apiVersion": "v1", "kind": "ConfigMap",
                          "metadata": {"name": f"{size}-{number}", "labels": {size: ""}},
                          "data": {"text": noise.randbytes(text_bytes // 2).hex()}}
                         for number in range(count)))

    def ask(self, suffix, codings="gzip", source=ELSEWHERE):
        connection = http.client.HTTPSConnection(
            "127.0.0.1", self.cluster.port, context=self.cluster.tls, source_address=(source, 0),
            timeout=lab.DEADLINE_SECONDS)
        self.addCleanup(connection.close)
        connection.request("GET", self.path("configmaps") + suffix,
                           headers={"Accept-Encoding": codings})
        answer = connection.getresponse()
        self.assertEqual(answer.status, 200)
        return answer

    def test_a_large_object_and_a_long_list_are_compressed(self):
        for suffix in ("/large-0", "?labelSelector=large"):
            with self.subTest(suffix):
                answer = self.ask(suffix, "br, GZIP;q=0.5")
                self.assertEqual(answer.headers["Content-Encoding"], "gzip")
                packed, plain = answer.read(), self.ask(suffix, "identity").read()
                self.assertLess(len(packed), 0.7 * len(plain))
                # A list begins with the store's revision, which moves on.
                self.assertTrue(gzip.decompress(packed).endswith(plain[plain.index(b"large-0"):]))

    def test_all_else_is_left_as_it_is(self):
        for arguments in (["/small-0"], ["?labelSelector=small"], ["?watch=true"],
                          ["/large-0", "gzip; q=0"], ["/large-0", "gzip", "127.0.0.1"]):
            with self.subTest(arguments):
                answer = self.ask(*arguments)
                self.assertEqual((answer.headers["Content-Encoding"], answer.read(1)), (None, b"{"))

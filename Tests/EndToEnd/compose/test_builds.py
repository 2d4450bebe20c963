"""Services whose images are built in the cluster."""

import lab
from compose_rig import ProjectCase, builds, page


@lab.slow(30)
class Builds(ProjectCase):
    @classmethod
    def setUpClass(cls):
        cls.enterClassContext(builds())

    def test_an_image_is_built_once_and_again_on_request(self):
        self.write("compose.yaml", """
            services:
              web:
                build: {context: web, args: [WORD=version]}
                init: true
                ports: ["18082:80"]
            """)
        self.write("web/Dockerfile", """
            FROM busybox
            ARG WORD
            COPY number /
            RUN mkdir /site && echo $WORD $(cat /number) > /site/index.html
            CMD ["httpd", "-f", "-h", "/site"]
            """)
        self.write("web/number", "1")
        lab.cluster.keelson("app", "new", str(self.folder))
        self.write("web/number", "2")
        self.compose("up", "-d")
        self.assertEqual(page("127.0.0.1:18082"), "version 1\n")
        self.compose("build")
        self.compose("up", "-d")
        self.assertEqual(page("127.0.0.1:18082"), "version 2\n")

    def test_a_built_tag_applies_when_its_service_is_not_selected(self):
        self.write("compose.yaml", """
            services:
              web: {build: ., image: "acme/app:1"}
              worker: {image: "acme/app:1", command: cat /built}
            """)
        self.write("Dockerfile", "FROM busybox\nCOPY Dockerfile /built\n")
        self.compose("build")
        self.assertIn("COPY Dockerfile", self.compose("run", "--rm", "worker").stdout)

    def test_an_images_health_check_delays_its_dependents(self):
        self.write("compose.yaml", """
            services:
              db: {build: ., init: true}
              client: {image: busybox, command: wget -qO- db/etc/passwd, depends_on: {db: {condition: service_healthy}}}
            """)
        self.write("Dockerfile", """
            FROM busybox
            HEALTHCHECK --interval=1s --retries=20 CMD wget -qO- 127.0.0.1/etc/passwd
            CMD sleep 3 && exec httpd -f
            """)
        self.assertIn("root:", self.compose("up", "--exit-code-from=client").stdout)

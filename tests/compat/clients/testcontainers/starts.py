"""Prints how Testcontainers for Python starts its container: image_modules.py has the form.

    starts.py PORT
"""
import json, shlex, sys
from unittest import mock

from testcontainers.community import kafka
from testcontainers.core import container

class Recorded(kafka.KafkaContainer):
    def get_container_host_ip(self):
        return "localhost"

    def get_exposed_port(self, port):
        return int(sys.argv[1])

    def create_file(self, content, path):
        self.script = {"path": path, "script": content.decode()}

# Everything that would ask an engine is replaced.
with mock.patch.object(container, "DockerClient"), mock.patch.object(container.DockerContainer, "start"), \
        mock.patch.object(kafka, "LogMessageWaitStrategy"):
    for name, it in {"KRaft": Recorded().with_kraft(), "ZooKeeper": Recorded()}.items():
        it.start()
        print(json.dumps({"name": name, "env": it.env, "command": shlex.split(it._command), "port": it.port,
                          "ready": it.wait_for.pattern, **it.script}))

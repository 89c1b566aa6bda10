"""The Java client, installed outside the checkout."""

import pathlib
import re
import unittest
import zipfile

import common

PROGRAM = """import static java.nio.charset.StandardCharsets.UTF_8;

import pando.client.*;
import pando.v1.GetResponse;
import pando.v1.ListEntry;

public class App {
%s}
"""
POM = """<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>app</groupId>
  <artifactId>app</artifactId>
  <version>1</version>
  <dependencies>%s</dependencies>
</project>
"""
DEPENDENCY = ("<dependency><groupId>%s</groupId><artifactId>%s</artifactId>"
              "<version>%s</version></dependency>")
GRPC_ARTIFACTS = ("grpc-protobuf", "grpc-stub", "grpc-netty-shaded")


def pinned_version(name: str) -> str:
    """Returns the version of a dependency in the client's pom.xml."""
    pom = (common.ROOT / "clients" / "java" / "pom.xml").read_text()
    return re.findall(rf"<{name}\.version>(.*?)<", pom)[0]


def later_versions(name):
    """Returns the range from the version in pom.xml to the end of its major version."""
    lowest = pinned_version(name)
    return f"[{lowest},{lowest.split('.')[0]}.9999)"


def grpc_dependencies(version):
    return "".join(DEPENDENCY % ("io.grpc", name, version) for name in GRPC_ARTIFACTS)


class JavaPackage(common.PackageTest):
    def newest_dependencies(self, env):
        """Returns the newest protobuf-java, and the newest gRPC that has all three artifacts.

        The artifacts of gRPC must be of one release, but a repository may get them one by one."""
        folder = self.write("newest/pom.xml",
                            POM % grpc_dependencies(later_versions("grpc"))).parent
        self.command("mvn", "-q", "-B", "dependency:tree", "-DoutputFile=tree", cwd=folder, env=env)
        newest = re.findall(r"(?m)^.- io\.grpc:[\w-]+:jar:([\d.]+):", (folder / "tree").read_text())
        self.assertEqual(len(newest), len(GRPC_ARTIFACTS))
        grpc = min(newest, key=lambda version: [int(part) for part in version.split(".")])
        return (DEPENDENCY % ("com.google.protobuf", "protobuf-java", later_versions("protobuf")) +
                grpc_dependencies(grpc))

    def test_from_git_as_the_readme_says(self):
        """Maven has no git dependencies: it builds a clone's jars into the local repository."""
        # The user's repository without its folder for Pando, which this test must not change.
        repository = self.folder / "repository"
        repository.mkdir()
        for group in (pathlib.Path.home() / ".m2" / "repository").glob("*"):
            if group.name != "pando":
                (repository / group.name).symlink_to(group)
        env = {"MAVEN_OPTS": f"-Dmaven.repo.local={repository}"}
        application = self.write("app/App.java", PROGRAM % common.quick_start("java")).parent
        self.command("bash", "-ec", self.from_clone(common.quick_start("java", "sh")),
                     cwd=application, env=env)
        self.command("rm", "-rf", application / "pando")

        installed, = repository.glob("pando/pando-client/*/")
        for suffix, names in (("", ("META-INF/LICENSE", "pando/v1/Stat.class")),
                              ("-sources", ("pando/client/Session.java", "pando/v1/Stat.java")),
                              ("-javadoc", ("pando/client/TreeCache.html",))):
            with zipfile.ZipFile(installed / f"pando-client-{installed.name}{suffix}.jar") as jar:
                self.assertLessEqual(set(names), set(jar.namelist()))

        client = common.quick_start("java", "xml")
        # An application that names gRPC before the client gets the protobuf-java of gRPC.
        grpc = DEPENDENCY % ("io.grpc", "grpc-protobuf", pinned_version("grpc"))
        for dependencies, protobuf in ((client, "4."), (grpc + client, "3.25."),
                                       (client + self.newest_dependencies(env), "4.")):
            self.write("app/pom.xml", POM % dependencies)
            self.command("mvn", "-q", "-B", "dependency:build-classpath", "-Dmdep.outputFile=path",
                         cwd=application, env=env)
            self.assertIn(f"/protobuf-java-{protobuf}", (application / "path").read_text())
            printed = self.against_server(
                "bash", "-c", 'java -cp "$(cat path)" App.java "$PANDO_ENDPOINTS"', cwd=application)
            self.assertIn("somebody was faster: /color\n", printed)
            self.assertTrue(printed.endswith("event: /color\n"), printed)


if __name__ == "__main__":
    unittest.main()

"""A KDC of MIT Kerberos on loopback, with its own configuration and database."""

import os
import pathlib
import socket
import subprocess

from .system import free_ports
from .waiting import DEADLINE_S, wait_until

REALM = "PANDO.TEST"


class Kdc:
    """Programs find it through `variables`, and Java through `java_flag`."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        folder.mkdir(parents=True)
        self.port, = free_ports(1)
        address = f"127.0.0.1:{self.port}"
        config = folder / "krb5.conf"
        config.write_text(f"""[libdefaults]
  default_realm = {REALM}
  dns_lookup_kdc = false
  dns_lookup_realm = false
  dns_canonicalize_hostname = false
  qualify_shortname = ""
  rdns = false
  udp_preference_limit = 1
[kdcdefaults]
  kdc_listen = {address}
  kdc_tcp_listen = {address}
[realms]
  {REALM} = {{
    kdc = {address}
    database_name = {folder}/database
    key_stash_file = {folder}/stash
  }}
[logging]
  default = FILE:{folder}/kdc.log
""")
        self.variables = {"KRB5_CONFIG": str(config), "KRB5_KDC_PROFILE": str(config),
                          "KRB5RCACHEDIR": str(folder)}
        self.java_flag = f"-Djava.security.krb5.conf={config}"
        self._env = {**os.environ, **self.variables, "PATH": os.environ["PATH"] + ":/usr/sbin"}
        self._run("kdb5_util", "create", "-s", "-P", "master")
        self._process = subprocess.Popen(["krb5kdc", "-n"], env=self._env,
                                         stderr=subprocess.DEVNULL)
        wait_until(self._listens, "the KDC")

    def close(self) -> None:
        self._process.kill()
        self._process.wait()

    def keytab(self, principal: str) -> pathlib.Path:
        """Gives the principal a new key, and returns a file with it and its earlier ones."""
        path = self.folder / (principal.replace("/", "_") + ".keytab")
        if not path.exists():
            self._run("kadmin.local", "addprinc", "-randkey", principal)
        self._run("kadmin.local", "ktadd", "-k", str(path), principal)
        return path

    def _run(self, *words: str) -> None:
        subprocess.run(words, env=self._env, check=True, stdout=subprocess.DEVNULL,
                       timeout=DEADLINE_S)

    def _listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

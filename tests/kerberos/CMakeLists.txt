# `make compat/kerberos` runs these tests, which need a KDC and a JDK.

# Compiles the server's modules in a few translation units instead of one each, which takes a third less time in an
# optimized build. The units are small enough to keep several processors busy. The modules of the layer `server` are
# merged in services/CMakeLists.txt.
#
# A program that uses one module links its whole unit. So the first two units have only modules that the CLI uses.
pando_merge_units(pando_migration
  pando_base pando_model pando_codec pando_acl pando_quota pando_jute pando_rpc pando_tls)
pando_merge_units(pando_net pando_takeover)

# tests/mutants replaces the modules of these two units, so it must compile every one of them.
pando_merge_units(pando_machine pando_session pando_admission)
pando_merge_units(pando_replica pando_raft pando_lifecycle pando_wal)

pando_merge_units(pando_store pando_tree pando_io pando_history pando_protocol pando_posix pando_frontend pando_sasl)
pando_merge_units(pando_zookeeper pando_admin)

# pando_watch and pando_api keep their own units. In larger ones, sending an event to many watches costs more.

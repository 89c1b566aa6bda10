apiVersion: v2
name: pando
description: A coordination service, whose servers replicate a tree of small nodes
type: application
version: 0.7.0
appVersion: 0.7.0
# The first version that enables StatefulSet.spec.ordinals and persistentVolumeClaimRetentionPolicy by default.
kubeVersion: ">=1.27.0-0"
keywords: [coordination, consensus, raft, zookeeper, etcd]

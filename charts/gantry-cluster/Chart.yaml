apiVersion: v2
name: gantry-cluster
description: One Gantry cluster, run by the gantry-operator.
type: application
# Both are package.json's.
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.30.0-0"
keywords: [rocketmq, messaging]
annotations:
  artifacthub.io/license: Apache-2.0

apiVersion: v2
name: gantry-operator
description: The operator of Gantry, a messaging cluster that speaks Apache RocketMQ 5's protocols.
type: application
# Both are package.json's.
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.30.0-0"
keywords: [rocketmq, messaging, operator]
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"

apiVersion: v2
name: synod
description: A strongly consistent, replicated key-value server on Multi-Paxos
version: 0.10.0
appVersion: 0.10.0
kubeVersion: '>=1.28.0-0'

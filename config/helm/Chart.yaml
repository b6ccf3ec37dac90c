apiVersion: v2
name: synod
description: A strongly consistent, replicated key-value server on Multi-Paxos
version: 0.9.0
appVersion: 0.9.0
kubeVersion: '>=1.28.0-0'

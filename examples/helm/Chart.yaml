apiVersion: v2
name: shop
description: A small application that follows a flag in Synod, which it has as a subchart
version: 1.0.0
dependencies:
  - name: synod
    version: '>=0.7.0'
    repository: file://../../config/helm
    condition: synod.enabled

# docs/guide/containers.md has the commands.
synod:
  enabled: true
  tokens:
    shop:
      read: ['keys:flags/']
      write: ['keys:app/']
  quotas:
    - { prefix: app/, keys: 10000, bytes: 100MiB }

# The manual as a site. scripts/docs builds it.
site_name: Pando
site_dir: build/site
strict: true
validation:
  omitted_files: warn
  unrecognized_links: warn
  anchors: warn
hooks: [scripts/manual/sources.py, scripts/manual/protos.py, scripts/manual/ranking.py]
theme:
  name: material
  font: false  # The site loads nothing from other hosts.
  palette: {primary: teal}
  features: [navigation.tabs, navigation.footer, content.code.copy]
extra_css: [site.css]
plugins:
  - search:
      # Every word of a query is a prefix, so the "a" of a question would match "applications".
      separator: '(?:[\s,.:;?()/-]|\b(?:an?|the|[Hh]ow|[Ww]hat|[Cc]an|do|is|I|my|to|in|on|of|for|and|with|when|which|[Ww]hy|does|it|are|has|have|by|we|our|much|need|Pando)\b)+'
      # With the default of 1000, one common word in a heading outweighs all other words of a question.
      fields: {title: {boost: 10}}
markdown_extensions:
  - pymdownx.superfences
  - toc: {permalink: true, toc_depth: 3}
not_in_nav: |
  /source/
  /decisions/0*
nav:
  - Start:
      - What Pando is: README.md
      - Install: install.md
      - Tutorial: tutorial.md
      - Concepts: concepts.md
  - Develop:
      - Clients: clients.md
      - Your language:
          - C++: source/clients/cpp/README.md
          - Go: source/clients/go/README.md
          - Java: source/clients/java/README.md
          - Node: source/clients/node/README.md
          - Python: source/clients/python/README.md
          - Rust: source/clients/rust/README.md
      - watches.md
      - locks.md
      - api.md
      - http-api.md
      - cli.md
      - formats/dump.md
      - formats/profile.md
      - formats/setup.md
      - errors.md
  - Coming from ZooKeeper:
      - migration.md
      - zookeeper.md
      - takeover.md
      - live-copy.md
  - Operate:
      - production.md
      - disaster-recovery.md
      - Operator's reference:
          - operations.md
          - kubernetes.md
          - security.md
          - Security model: source/SECURITY.md
          - sharing.md
          - undo.md
          - backups.md
          - repair.md
          - by-hand.md
  - Reference:
      - limits.md
      - Server flags: configuration.md
      - Commands: cli-reference.md
      - metrics.md
      - protos.md
      - console.md
      - benchmarks.md
      - Changelog: source/CHANGELOG.md
  - Internals:
      - ARCHITECTURE.md
      - protocols.md
      - simulation.md
      - performance.md
      - Formats:
          - formats/data-dir.md
          - formats/wal.md
          - formats/commands.md
          - formats/records.md
          - formats/change-log.md
          - formats/snapshot.md
          - formats/takeover.md
      - decisions/README.md
      - source/CONTRIBUTING.md

# The documentation as a small site: `make docs`. The pages are in reading order, as in docs/tasks.md.
# The hook adds the pages from outside docs/ (README, CONTRIBUTING, SECURITY, CHANGELOG, test/*.md, the DESIGN files)
# and adapts their links.
site_name: Dapple
site_description: A replicated catalogue of file replicas that speaks Rucio's REST API
docs_dir: docs
site_dir: site
theme:
  name: readthedocs
  highlightjs: false
strict: true
use_directory_urls: false
hooks:
  - docs/.mkdocs/pages.py
markdown_extensions:
  - tables
  - fenced_code
  - sane_lists
  - toc:
      permalink: true
nav:
  - Dapple: index.md
  - Find a task: tasks.md
  - Start:
      - Quick start: start/quick-start.md
      - Try a cluster: start/cluster.md
      - Your first application: start/first-application.md
      - Concepts: start/concepts.md
  - Use:
      - Command line: use/command-line.md
      - Add and manage storage: use/storage.md
      - Register, find and delete data: use/datasets.md
      - Accounts, quotas and access: use/accounts.md
      - Teams and guests: use/teams.md
      - Web console: use/console.md
      - Upload and download: use/upload-and-download.md
      - Rules: use/rules.md
      - Subscriptions: use/subscriptions.md
      - When files change: use/when-files-change.md
      - Deleted and damaged files: use/damaged-files.md
      - API: use/api.md
      - Tasks of an application: use/application-tasks.md
      - Overwrite and move files: use/changing-files.md
      - Consistency: use/consistency.md
      - Change feed: use/change-feed.md
      - Python client: use/python-client.md
      - Go client: use/go-client.md
  - Tools:
      - Mover: tools/mover.md
      - Storage servers: tools/storage-servers.md
      - Notify: tools/notify.md
      - Import and dump: tools/import-and-dump.md
      - Storage check: tools/storage-check.md
      - Moving from Rucio: tools/moving-from-rucio.md
      - Compare Dapple with your Rucio: tools/shadow.md
      - Migrate back to Rucio: tools/migrating-back.md
  - Operate:
      - Install: operate/install.md
      - Kubernetes: operate/kubernetes.md
      - Configure: operate/configuration.md
      - Security: operate/security.md
      - Authentication: operate/authentication.md
      - Load balancers: operate/load-balancers.md
      - Members: operate/members.md
      - Several sites: operate/multi-site.md
      - Backup and restore: operate/backup-and-restore.md
      - Upgrading: operate/upgrading.md
      - Monitoring: operate/monitoring.md
      - Logs: operate/logs.md
      - Clocks: operate/clocks.md
      - Troubleshooting: operate/troubleshooting.md
      - Disaster recovery: operate/disaster-recovery.md
      - Sizing: operate/sizing.md
      - Several clusters: operate/several-clusters.md
  - Reference:
      - Commands: reference/commands.md
      - Flags of serve: reference/flags.md
      - Cluster settings: reference/cluster-settings.md
      - Exit codes: reference/exit-codes.md
      - Routes: reference/routes.md
      - API conventions: reference/api-conventions.md
      - Metadata, lifetimes and search: reference/metadata.md
      - Export and import of RSEs: reference/rse-export.md
      - Permissions: reference/permissions.md
      - Names and paths: reference/names-and-paths.md
      - Limits: reference/limits.md
      - Alerts and alarms: reference/alerts.md
      - Metrics: reference/metrics.md
      - Guarantees: reference/guarantees.md
      - Formats: reference/formats.md
      - Security model: reference/security-model.md
      - Catalogued folders: reference/folders.md
      - The life of a copy: reference/copies.md
      - What a migration copies: reference/migrated-data.md
      - Differences from Rucio: reference/rucio-differences.md
      - RSE attributes: reference/rse-attributes.md
  - Develop:
      - Contributing: contributing.md
      - Architecture: develop/architecture.md
      - Tests: develop/tests.md
      - Measurements: develop/measurements.md
      - Design:
          - fsm: design/fsm.md
          - transport: design/transport.md
          - catalogue: design/catalogue.md
          - httpapi: design/httpapi.md
          - command: design/command.md
          - node: design/node.md
          - Releases: design/test-compat.md
          - mover: design/tools-mover.md
          - migration: design/tools-migration.md
          - storagecheck: design/tools-storagecheck.md
          - cluster: design/cluster.md
          - cluster/core: design/cluster-core.md
          - cluster/join: design/cluster-join.md
          - cluster/members: design/cluster-members.md
          - cluster/write: design/cluster-write.md
          - cluster/overload: design/cluster-overload.md
          - cluster/read: design/cluster-read.md
          - cluster/watch: design/cluster-watch.md
          - cluster/raftlog: design/cluster-raftlog.md
          - cluster/replication: design/cluster-replication.md
          - cluster/clock: design/cluster-clock.md
          - cluster/recovery: design/cluster-recovery.md
      - Decision records:
          - Index: adr/README.md
          - One record per file: adr/0001-one-record-per-file.md
          - Incarnations: adr/0002-incarnations.md
          - Applied index in the state: adr/0003-applied-index-in-the-state.md
          - What is synced: adr/0004-what-is-synced.md
          - Tokens: adr/0005-tokens.md
          - Quiet limits: adr/0006-quiet-limits.md
          - Checksums in the log: adr/0007-checksums-in-the-log.md
          - Feature levels: adr/0008-feature-levels.md
          - Time comes with commands: adr/0009-time-comes-with-commands.md
          - The log is archived: adr/0010-the-log-is-archived.md
          - One gate and a trash: adr/0011-one-gate-and-a-trash.md
          - Last copies by content: adr/0012-last-copies-by-content.md
          - Last copies by default: adr/0013-last-copies-by-default.md
  - Releases:
      - Changelog: changelog.md
      - 0.12.0: releases/0.12.0.md
      - Before 0.12.0: releases/earlier.md
  - Reporting a vulnerability: reporting.md

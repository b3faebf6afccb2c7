# The Debian package, for nfpm. scripts/release sets the variables.
name: dapple
arch: ${ARCH}
version: ${VERSION}
section: net
priority: optional
maintainer: Dapple's developers <maintainers@dapple-catalogue.invalid> # Debian requires an address, and the project has none
license: Apache-2.0
description: |-
  replicated catalogue of file replicas
  Dapple knows which copies of which files exist at which storage elements.
  It speaks Rucio's REST API, and replicates its data over Raft.
depends: [passwd]
recommends: [ca-certificates]
contents:
  - {src: "${FOLDER}/dapple", dst: /usr/bin/dapple, expand: true, file_info: {mode: 0755}}
  - {src: deploy/systemd/dapple.service, dst: /usr/lib/systemd/system/dapple.service, file_info: {mode: 0644}}
  - {src: deploy/systemd/dapple.yml, dst: /etc/dapple/dapple.yml, type: config, file_info: {mode: 0644}}
  - {src: deploy/systemd/dapple-mover.service, dst: /usr/lib/systemd/system/dapple-mover.service, file_info: {mode: 0644}}
  - {src: deploy/systemd/mover.env, dst: /etc/dapple/mover.env, type: config, file_info: {mode: 0644}}
  - {src: deploy/debian/completion.bash, dst: /usr/share/bash-completion/completions/dapple, file_info: {mode: 0644}}
  - {src: deploy/debian/copyright, dst: /usr/share/doc/dapple/copyright, file_info: {mode: 0644}}
  - {src: "${FOLDER}/NOTICES", dst: /usr/share/doc/dapple/NOTICES, expand: true, file_info: {mode: 0644}}
  - {src: "${DOCS}/changelog.gz", dst: /usr/share/doc/dapple/changelog.gz, expand: true, file_info: {mode: 0644}}
  - {src: "${DOCS}/CHANGELOG.md.gz", dst: /usr/share/doc/dapple/CHANGELOG.md.gz, expand: true, file_info: {mode: 0644}}
  - {src: "${DOCS}/releases/*.gz", dst: /usr/share/doc/dapple/releases, expand: true, file_info: {mode: 0644}}
  - {src: "${DOCS}/dapple.1.gz", dst: /usr/share/man/man1/dapple.1.gz, expand: true, file_info: {mode: 0644}}
  - {src: "${FOLDER}/monitoring", dst: /usr/share/dapple/monitoring, type: tree, expand: true}
scripts:
  postinstall: deploy/debian/postinst
  preremove: deploy/debian/prerm
  postremove: deploy/debian/postrm

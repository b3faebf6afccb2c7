# Examples of the operations. Those for replicas, DIDs and rules run on the data of cmd/dapple/program/dev_demo_examples.txt.
# TestExamples sends them in this order, and compares the responses.
- operation: addReplicas
  request:
    rse: EXAMPLE_A
    files:
      - {scope: example, name: new1.root, bytes: 1000, adler32: 0cc737eb}
      - {scope: example, name: new2.root, bytes: 2000, adler32: 1a0b045d, meta: {events: 100}}
- operation: getReplicas
  parameters: &file {scope: example, name: run1.root}
  response: {scope: example, name: run1.root, bytes: 1000, md5: null, adler32: 0cc737eb, pfns: {'root://a.example.org:1094/data/example/run1.root': {
          rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: EXAMPLE_A, type: DISK, volatile: false, domain: wan, priority: 1, client_extract: false},
        'root://b.example.org:1094/data/example/run1.root': {rse_id: 4d2ec3ed918f401f9129afe7ee242fa1, rse: EXAMPLE_B, type: DISK, volatile: false,
          domain: wan, priority: 2, client_extract: false}}, rses: {EXAMPLE_A: ['root://a.example.org:1094/data/example/run1.root'], EXAMPLE_B: [
          'root://b.example.org:1094/data/example/run1.root']}, states: {EXAMPLE_A: AVAILABLE, EXAMPLE_B: AVAILABLE}}
- operation: listReplicas
  request: {dids: [*file], schemes: [root]}
  response: {scope: example, name: run1.root, bytes: 1000, md5: null, adler32: 0cc737eb, pfns: {'root://a.example.org:1094/data/example/run1.root': {
          rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: EXAMPLE_A, type: DISK, volatile: false, domain: wan, priority: 1, client_extract: false},
        'root://b.example.org:1094/data/example/run1.root': {rse_id: 4d2ec3ed918f401f9129afe7ee242fa1, rse: EXAMPLE_B, type: DISK, volatile: false,
          domain: wan, priority: 2, client_extract: false}}, rses: {EXAMPLE_A: ['root://a.example.org:1094/data/example/run1.root'], EXAMPLE_B: [
          'root://b.example.org:1094/data/example/run1.root']}, states: {EXAMPLE_A: AVAILABLE, EXAMPLE_B: AVAILABLE}}
- operation: checkReplicasExist
  request: &files {dids: [*file]}
  response: {scope: example, name: run1.root, exists: true, type: FILE, rses: [EXAMPLE_A, EXAMPLE_B]}
- operation: getDIDsFromReplicas
  request: &pfns {rse: EXAMPLE_A, pfns: ['root://a.example.org:1094/data/example/run1.root']}
  response: {'root://a.example.org:1094/data/example/run1.root': {scope: example, name: run1.root}}
- operation: listDIDsOfPFNs
  request: *pfns
  response: {'root://a.example.org:1094/data/example/run1.root': {scope: example, name: run1.root}}
- operation: addDID
  parameters: {scope: example, name: new-dataset}
  request: {type: DATASET, meta: {project: example}}
- operation: addDIDs
  request: [{scope: example, name: year, type: CONTAINER}, {scope: example, name: week, type: DATASET}]
- operation: attachDIDs
  parameters: &draft {scope: example, name: draft}
  request: {dids: [{scope: example, name: run2.root}]}
- operation: attachDIDsInBulk
  request: {attachments: [{scope: example, name: runs, dids: [&dataset {scope: example, name: run}]}]}
- operation: detachDIDs
  parameters: *draft
  request: {dids: [{scope: example, name: run4.root}]}
- operation: listFilesOfScope
  parameters: {scope: example, prefix: run1, delimiter: /}
  response: {type: FILE, scope: example, name: run1.root, bytes: 1000, adler32: 0cc737eb, md5: null, sha256: null,
      created_at: 'Sun, 01 Mar 2026 12:00:00 UTC', rses: [EXAMPLE_A, EXAMPLE_B]}
- operation: getDID
  parameters: *dataset
  response: {account: root, bytes: null, expired_at: null, length: null, monotonic: false, name: run, open: true, scope: example, type: DATASET}
- operation: setDIDStatus
  parameters: *dataset
  request: {open: false}
- operation: getDIDStatus
  parameters: *dataset
  response: {account: root, bytes: 1000, expired_at: null, length: 1, monotonic: false, name: run, open: false, scope: example, type: DATASET}
- operation: listContent
  parameters: *dataset
  response: {scope: example, name: run1.root, type: FILE, bytes: 1000, adler32: 0cc737eb, md5: null}
- operation: listContentHistory
  parameters: *dataset
- operation: listFiles
  parameters: *dataset
  response: {scope: example, name: run1.root, bytes: 1000, adler32: 0cc737eb, guid: 5D41402ABC4B2A76B9719D911017C592, events: null}
- operation: listFilesInBulk
  request: &datasets {dids: [*dataset]}
  response: {scope: example, name: run1.root, bytes: 1000, adler32: 0cc737eb, guid: 5D41402ABC4B2A76B9719D911017C592, events: null, parent_scope: example,
      parent_name: run}
- operation: previewDeletion
  request: *datasets
  response:
    foreign: &noFiles {files: 0, bytes: 0, names: [], rses: []}
    shared: *noFiles
    own_rules: *noFiles
    permanent: {files: 1, bytes: 1000, names: ['example:run1.root'], rses: [EXAMPLE_A, EXAMPLE_B]}
    special: *noFiles
    cached: *noFiles
    deleted: *noFiles
    trashed: *noFiles
    collections: 0
- operation: listParents
  parameters: *file
  response: {scope: example, name: run, type: DATASET}
- operation: listDatasetsOfGUID
  parameters: {guid: 5d41402abc4b2a76b9719d911017c592}
  response: {scope: example, name: run}
- operation: listDIDsOfScope
  parameters: {scope: example}
  response: {bytes: null, level: 0, name: draft, parent: null, scope: example, type: DATASET}
- operation: searchDIDs
  parameters: {scope: example, name: 'run*'}
  response: run
- operation: setMetadata
  parameters: *file
  request: {meta: {organism: mouse}}
- operation: putMetadata
  parameters: *file
  request: {meta: {temperature: 21}}
- operation: setMetadataKey
  parameters: {scope: example, name: run1.root, key: organism}
  request: {value: rat}
- operation: setMetadataInBulk
  request: {dids: [{scope: example, name: run2.root, meta: {organism: rat}}]}
- operation: getMetadata
  parameters: {scope: example, name: run1.root, plugin: JSON}
  response: {organism: rat, temperature: 21}
- operation: getMetadataInBulk
  request: {dids: [*file], plugin: JSON}
  response: {name: run1.root, organism: rat, scope: example, temperature: 21}
- operation: deleteMetadataKey
  parameters: {scope: example, name: run1.root, key: temperature}
- operation: addSample
  request: {input_scope: example, input_name: run, output_scope: example, output_name: sample, nbfiles: 1}
- operation: resurrectDIDs
  request: [{scope: example, name: expired}]
- operation: listDatasetReplicas
  parameters: *dataset
  response: {scope: example, name: run, rse: EXAMPLE_A, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE}
- operation: listVirtualDatasetReplicas
  parameters: *dataset
  response: {scope: example, name: run, rse: EXAMPLE_A, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE, vp: false}
- operation: listDatasetReplicasInBulk
  request: *datasets
  response: {scope: example, name: run, rse: EXAMPLE_A, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE}
- operation: listDatasetsAtRSE
  parameters: {rse: EXAMPLE_B}
  response: {scope: example, name: run, rse: EXAMPLE_B, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE}
- operation: addRules
  request: {dids: [*dataset], copies: 2, rse_expression: EXAMPLE_A|EXAMPLE_B, account: root, lifetime: 2592000}
- operation: getRule
  parameters: &rule {rule: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c}
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: example, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: EXAMPLE_A|EXAMPLE_B, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC'}
- operation: listRules
  parameters: *dataset
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: example, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: EXAMPLE_A|EXAMPLE_B, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', bytes: 1000}
- operation: listDIDRules
  parameters: *dataset
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: example, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: EXAMPLE_A|EXAMPLE_B, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', bytes: 1000}
- operation: listAssociatedRules
  parameters: *file
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: example, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: EXAMPLE_A|EXAMPLE_B, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', bytes: 1000}
- operation: listRuleLocks
  parameters: *rule
  response: {scope: example, name: run1.root, rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: EXAMPLE_A, state: OK, rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c}
- operation: listRuleNeighbours
  parameters: *rule
  response: [{rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, rse: EXAMPLE_A, files: 1}, {rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, rse: EXAMPLE_B,
        files: 1}]
- operation: analyzeRule
  parameters: *rule
  response: {rule_error: This replication rule is OK, transfers: []}
- operation: updateRule
  parameters: *rule
  request: {options: {lifetime: 5184000}}
- operation: reduceRule
  parameters: *rule
  request: {copies: 1}
- operation: moveRule
  parameters: *rule
  request: {rse_expression: EXAMPLE_B|EXAMPLE_C}
- operation: deleteRule
  parameters: *rule
  request: {purge_replicas: false}
- operation: listRuleHistoryOfDID
  parameters: *dataset
  response: {rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC',
      rse_expression: EXAMPLE_A|EXAMPLE_B, state: OK, account: root, locks_ok_cnt: 2, locks_stuck_cnt: 0, locks_replicating_cnt: 0}
- operation: declareSuspiciousReplicas
  request: {pfns: ['root://a.example.org:1094/data/example/run2.root'], reason: reading timed out}
  response: {}
- operation: listSuspiciousReplicas
  parameters: {rse_expression: EXAMPLE_A}
  response: [{scope: example, name: run2.root, rse: EXAMPLE_A, rse_id: f03799b92d354db1b93475aa3d5b27a4, cnt: 1, created_at: 'Thu, 01 Jan 2026 10:00:00
          UTC'}]
- operation: declareBadPFNs
  request: {pfns: ['root://a.example.org:1094/data/example/run2.root'], state: SUSPICIOUS, reason: reading timed out}
- operation: declareBadReplicas
  request: {pfns: ['root://a.example.org:1094/data/example/run2.root'], reason: checksum is wrong}
  response: {}
- operation: declareBad
  request: {replicas: [{scope: example, name: run2.root, rse: EXAMPLE_A}], reason: checksum is wrong}
  response: {EXAMPLE_A: ['example:run2.root Already declared']}
- operation: declareBadDIDs
  request: {rse: EXAMPLE_A, dids: [{scope: example, name: run4.root}], reason: the disk failed}
  response: []
- operation: listBadReplicas
  parameters: {rse: EXAMPLE_A}
  response: {scope: example, name: run2.root, rse: EXAMPLE_A, rse_id: f03799b92d354db1b93475aa3d5b27a4, state: SUSPICIOUS, created_at: 'Thu, 01 Jan
        2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC'}
- operation: summarizeBadReplicas
  parameters: {rse_expression: EXAMPLE_A}
  response: {BAD: 1, rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: EXAMPLE_A, created_at: 'Thu, 01 Jan 2026 00:00:00 UTC', reason: checksum is
        wrong}
- operation: quarantineFiles
  request: &stray {rse: EXAMPLE_A, replicas: [{path: example/stray.root}]}
- operation: listQuarantinedFiles
  parameters: {rse: EXAMPLE_A}
  response: {rse: EXAMPLE_A, path: example/stray.root, scope: null, name: null, bytes: 0, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', pfns: ['root://a.example.org:1094/data/example/stray.root']}
- operation: releaseQuarantinedFiles
  request: *stray
- operation: updateReplicaStates
  request: {rse: EXAMPLE_A, files: [{scope: example, name: run3.root, state: UNAVAILABLE}]}
- operation: setTombstones
  request: {replicas: [{scope: example, name: run3.root, rse: EXAMPLE_A}]}
- operation: putReplicasTombstone
  request: {replicas: [{scope: example, name: run3.root, rse: EXAMPLE_A, tombstone: null}]}
- operation: deleteReplicas
  request: {rse: EXAMPLE_A, files: [{scope: example, name: run5.root}]}
- operation: reportVerifiedReplicas
  request: {rse: EXAMPLE_A, files: [{scope: example, name: run1.root, bytes: 1000, adler32: 0cc737eb}]}
  response: {not_verified: []}
- operation: reportDamagedReplica
  request: {rse: EXAMPLE_A, scope: example, name: run6.root, reason: checksum is wrong}
  response: {state: SUSPICIOUS}
- operation: reportChangedReplica
  request: {rse: EXAMPLE_A, scope: example, name: run7.root, reason: the file was edited, modified_us: 1767261600000000, clock_us: 1767261600000000}
  response: {changed: false}

# TestExamplesRunInTheDemo sends these too. Some need the copies that the demo's mover makes.
- operation: listDatasetLocksInBulk
  request: *datasets
- operation: listDatasetLocks
  parameters: *dataset
- operation: listAccountRules
  parameters: {account: root}
- operation: listLocksAtRSE
  parameters: {rse: EXAMPLE_B}
- operation: addDiracFiles
  request: {lfns: [{lfn: /example/example/run/file1, rse: EXAMPLE_A, bytes: 1000, adler32: 0cc737eb}]}
- operation: getCompleteness
  parameters: *dataset
- operation: listArchiveContent
  parameters: *file
- operation: redirectToReplica
  parameters: {scope: example, name: run1.root, schemes: root}
- operation: getMetalink
  parameters: *file
- operation: getTransferRequest
  parameters: {scope: example, name: run8.root, rse: EXAMPLE_C}
- operation: getTransferRequestHistory
  parameters: {scope: demo, name: run0001.part1, rse: SOUTH_DISK}
- operation: listTransferRequests
  parameters: {request_states: S, src_rse: NORTH_DISK, dst_rse: SOUTH_DISK}
- operation: listTransferRequestHistory
  parameters: {request_states: D, src_rse: NORTH_DISK, dst_rse: SOUTH_DISK}

# The other requests. Some need more than the demo has, such as a lease, so tests check only their form.
- operation: signURL
  parameters: {rse: BUCKET, url: 'https://s3.example.org:443/bucket/example/run1.root', svc: s3}
- operation: addTrace
  request: {eventType: download, scope: example, filename: run1.root, remoteSite: EXAMPLE_A}
- operation: addAccount
  parameters: {account: jdoe}
  request: {type: USER, email: jdoe@example.org}
- operation: updateAccount
  parameters: &account {account: analysis}
  request: {email: analysis@example.org}
- operation: addAccountAttribute
  parameters: {account: analysis, key: country}
  request: {value: ch}
- operation: addIdentity
  parameters: *account
  request: {identity: /CN=Jane Doe, authtype: X509, email: jdoe@example.org}
- operation: deleteIdentity
  parameters: *account
  request: {identity: /CN=Jane Doe, authtype: X509}
- operation: revokeToken
  request: *account
- operation: setLocalAccountLimit
  parameters: &localQuota {account: analysis, rse: EXAMPLE_A}
  request: &quota {bytes: 5000000000000}
- operation: setLocalAccountLimitLegacy
  parameters: *localQuota
  request: *quota
- operation: setAccountLimitLegacy
  parameters: *localQuota
  request: *quota
- operation: setGlobalAccountLimit
  parameters: &globalQuota {account: analysis, expression: EXAMPLE_A|EXAMPLE_B}
  request: *quota
- operation: setGlobalAccountLimitLegacy
  parameters: *globalQuota
  request: *quota
- operation: addRSE
  parameters: {rse: EXAMPLE_D}
  request: {rse_type: DISK, deterministic: true}
- operation: updateRSE
  parameters: &rse {rse: EXAMPLE_C}
  request: {city: Geneva}
- operation: setRSEAttribute
  parameters: {rse: EXAMPLE_C, key: site}
  request: {value: EAST}
- operation: addProtocol
  parameters: {rse: EXAMPLE_C, scheme: gsiftp}
  request: {hostname: c.example.org, port: 2811, prefix: /data, impl: rucio.rse.protocols.gfal.Default, domains: {wan: {read: 1, write: 1, delete: 1}}}
- operation: updateProtocol
  parameters: {rse: EXAMPLE_C, scheme: root, hostname: c.example.org, port: '1094'}
  request: &priority {domains: {wan: {read: 2}}}
- operation: addDistance
  parameters: &link {rse: EXAMPLE_A, destination: EXAMPLE_B}
  request: {distance: 10}
- operation: updateDistance
  parameters: *link
  request: {distance: 5}
- operation: setRSEUsage
  parameters: *rse
  request: {source: storage, used: 4000000000, free: 6000000000}
- operation: setRSELimit
  parameters: *rse
  request: {name: MinFreeSpace, value: 1000000000}
- operation: deleteRSELimit
  parameters: *rse
  request: {name: MinFreeSpace}
- operation: importData
  request: {rses: {EXAMPLE_C: {attributes: {tier: 2}, protocols: [{scheme: root, hostname: c.example.org, port: 1094}]}}, distances: {EXAMPLE_A: {EXAMPLE_C: {distance: 1}}}}
- operation: addSubscription
  parameters: &subscription {account: root, subscription: second-copy}
  request: {options: {filter: {scope: [example]}, replication_rules: [{copies: 1, rse_expression: EXAMPLE_B, activity: User Subscriptions}],
      comments: a second copy of new datasets, lifetime: false, retroactive: false}}
- operation: updateSubscription
  parameters: *subscription
  request: {options: {lifetime: 30}}
- operation: setTransferLimit
  request: {rse_expression: EXAMPLE_B, max_transfers: 10}
- operation: deleteTransferLimit
  request: {rse_expression: EXAMPLE_B}
- operation: setConfigOptions
  request: {transfers: {batch: 5, enabled: true}}
- operation: setClusterSetting
  parameters: {setting: lost-grace}
  request: {value: 48h}
- operation: resetClusterSetting
  parameters: {setting: pause-deletions}
  request: {original_ended: true}
- operation: updateProtocolByScheme
  parameters: {rse: EXAMPLE_C, scheme: root}
  request: *priority
- operation: updateProtocolByHost
  parameters: {rse: EXAMPLE_C, scheme: root, hostname: c.example.org}
  request: *priority
- operation: addAPIKey
  parameters: {account: root, key: portal}
  request: {password: secret, lifetime: 2592000, read_only: true}
- operation: changePassword
  request: {identity: jdoe, password: a long new password}
- operation: leaseTransfers
  request: &lease {rse_expression: EXAMPLE_C, limit: 10, seconds: 600}
- operation: renewTransfers
  request: {jobs: [{scope: example, name: run1.root, rse: EXAMPLE_C, lease: 4711}], seconds: 600}
- operation: reportTransfers
  request: &reports {reports: [{scope: example, name: run1.root, rse: EXAMPLE_C, lease: 4711, outcome: failed, reason: connection refused}]}
- operation: leaseDeletions
  request: *lease
- operation: reportDeletions
  request: *reports
- operation: checkDeletionPaths
  request: *pfns
- operation: addToTrash
  request: {scope: example, name: run1.root, rse: EXAMPLE_C, lease: 4711, bytes: 1000, mover_time: 1767261600000000}
- operation: leaseTrashJobs
  request: {rse_expression: EXAMPLE_C, mover_time: 1767261600000000}
- operation: reportTrashJobs
  request: {reports: [{id: 4711, lease: 4712, outcome: done}]}
- operation: restoreFromTrash
  request: {ids: [4711]}
- operation: emptyTrash
  request: {ids: [4711]}
- operation: addJoinToken
  request: {lifetime: 3600}
- operation: updateMember
  parameters: &member {member: node4}
  request: {role: learner}
- operation: removeMember
  parameters: *member
  request: {force: false}
- operation: transferLeadership
  request: {member: node2}
- operation: setClusterTime
  request: {time: '2026-01-01T10:00:00Z'}

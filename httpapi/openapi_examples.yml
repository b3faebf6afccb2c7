# Examples of the operations on replicas, DIDs and rules. TestExamples sends the requests in this order, and
# compares the responses. The scope tour and the RSEs SITE_DISK, SITE_TAPE and OTHER_DISK exist before.
- operation: addReplicas
  request:
    rse: SITE_DISK
    files:
      - {scope: tour, name: run1.root, bytes: 1000, adler32: 0cc737eb, meta: {guid: 5d41402abc4b2a76b9719d911017c592}}
      - {scope: tour, name: run2.root, bytes: 2000, adler32: 1a0b045d}
      - {scope: tour, name: run3.root, bytes: 3000, adler32: 11e60398}
      - {scope: tour, name: run4.root, bytes: 4000, adler32: 024d0127}
- operation: getReplicas
  parameters: &file {scope: tour, name: run1.root}
  response: {scope: tour, name: run1.root, bytes: 1000, md5: null, adler32: 0cc737eb, pfns: {'davs://se.example.org:443/data/tour/run1.root': {
          rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: SITE_DISK, type: DISK, volatile: false, domain: wan, priority: 1, client_extract: false},
        'davs://tape.example.org:443/data/tour/run1.root': {rse_id: 4d2ec3ed918f401f9129afe7ee242fa1, rse: SITE_TAPE, type: DISK, volatile: false,
          domain: wan, priority: 2, client_extract: false}}, rses: {SITE_DISK: ['davs://se.example.org:443/data/tour/run1.root'], SITE_TAPE: [
          'davs://tape.example.org:443/data/tour/run1.root']}, states: {SITE_DISK: AVAILABLE, SITE_TAPE: AVAILABLE}}
- operation: listReplicas
  request: {dids: [*file], schemes: [davs]}
  response: {scope: tour, name: run1.root, bytes: 1000, md5: null, adler32: 0cc737eb, pfns: {'davs://se.example.org:443/data/tour/run1.root': {
          rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: SITE_DISK, type: DISK, volatile: false, domain: wan, priority: 1, client_extract: false},
        'davs://tape.example.org:443/data/tour/run1.root': {rse_id: 4d2ec3ed918f401f9129afe7ee242fa1, rse: SITE_TAPE, type: DISK, volatile: false,
          domain: wan, priority: 2, client_extract: false}}, rses: {SITE_DISK: ['davs://se.example.org:443/data/tour/run1.root'], SITE_TAPE: [
          'davs://tape.example.org:443/data/tour/run1.root']}, states: {SITE_DISK: AVAILABLE, SITE_TAPE: AVAILABLE}}
- operation: checkReplicasExist
  request: &files {dids: [*file]}
  response: {scope: tour, name: run1.root, exists: true, type: FILE, rses: [SITE_DISK, SITE_TAPE]}
- operation: getDIDsFromReplicas
  request: &pfns {rse: SITE_DISK, pfns: ['davs://se.example.org:443/data/tour/run1.root']}
  response: {'davs://se.example.org:443/data/tour/run1.root': {scope: tour, name: run1.root}}
- operation: listDIDsOfPFNs
  request: *pfns
  response: {'davs://se.example.org:443/data/tour/run1.root': {scope: tour, name: run1.root}}
- operation: addDID
  parameters: &dataset {scope: tour, name: run}
  request: {type: DATASET, meta: {project: tour}}
- operation: addDIDs
  request: [{scope: tour, name: runs, type: CONTAINER}, {scope: tour, name: old, type: DATASET}]
- operation: attachDIDs
  parameters: *dataset
  request: {dids: [*file, {scope: tour, name: run2.root}]}
- operation: attachDIDsInBulk
  request: {attachments: [{scope: tour, name: runs, dids: [*dataset]}]}
- operation: detachDIDs
  parameters: *dataset
  request: {dids: [{scope: tour, name: run2.root}]}
- operation: getDID
  parameters: *dataset
  response: {account: root, bytes: null, expired_at: null, length: null, monotonic: false, name: run, open: true, scope: tour, type: DATASET}
- operation: setDIDStatus
  parameters: *dataset
  request: {open: false}
- operation: getDIDStatus
  parameters: *dataset
  response: {account: root, bytes: 1000, expired_at: null, length: 1, monotonic: false, name: run, open: false, scope: tour, type: DATASET}
- operation: listContent
  parameters: *dataset
  response: {scope: tour, name: run1.root, type: FILE, bytes: 1000, adler32: 0cc737eb, md5: null}
- operation: listContentHistory
  parameters: *dataset
- operation: listFiles
  parameters: *dataset
  response: {scope: tour, name: run1.root, bytes: 1000, adler32: 0cc737eb, guid: 5D41402ABC4B2A76B9719D911017C592, events: null}
- operation: listFilesInBulk
  request: &datasets {dids: [*dataset]}
  response: {scope: tour, name: run1.root, bytes: 1000, adler32: 0cc737eb, guid: 5D41402ABC4B2A76B9719D911017C592, events: null, parent_scope: tour,
      parent_name: run}
- operation: listParents
  parameters: *file
  response: {scope: tour, name: run, type: DATASET}
- operation: listDatasetsOfGUID
  parameters: {guid: 5d41402abc4b2a76b9719d911017c592}
  response: {scope: tour, name: run}
- operation: listDIDsOfScope
  parameters: {scope: tour}
  response: {bytes: null, level: 0, name: old, parent: null, scope: tour, type: DATASET}
- operation: searchDIDs
  parameters: {scope: tour, name: 'run*'}
  response: run
- operation: setMetadata
  parameters: *file
  request: {meta: {organism: mouse}}
- operation: putMetadata
  parameters: *file
  request: {meta: {temperature: 21}}
- operation: setMetadataKey
  parameters: {scope: tour, name: run1.root, key: organism}
  request: {value: rat}
- operation: setMetadataInBulk
  request: {dids: [{scope: tour, name: run2.root, meta: {organism: rat}}]}
- operation: getMetadata
  parameters: {scope: tour, name: run1.root, plugin: JSON}
  response: {organism: rat, temperature: 21}
- operation: getMetadataInBulk
  request: {dids: [*file], plugin: JSON}
  response: {name: run1.root, organism: rat, scope: tour, temperature: 21}
- operation: deleteMetadataKey
  parameters: {scope: tour, name: run1.root, key: temperature}
- operation: addSample
  request: {input_scope: tour, input_name: run, output_scope: tour, output_name: sample, nbfiles: 1}
- operation: resurrectDIDs
  request: [{scope: tour, name: expired}]
- operation: listDatasetReplicas
  parameters: *dataset
  response: {scope: tour, name: run, rse: SITE_DISK, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE}
- operation: listVirtualDatasetReplicas
  parameters: *dataset
  response: {scope: tour, name: run, rse: SITE_DISK, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE, vp: false}
- operation: listDatasetReplicasInBulk
  request: *datasets
  response: {scope: tour, name: run, rse: SITE_DISK, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE}
- operation: listDatasetsAtRSE
  parameters: {rse: SITE_DISK}
  response: {scope: tour, name: run, rse: SITE_DISK, rse_id: f03799b92d354db1b93475aa3d5b27a4, available_bytes: 1000, available_length: 1, created_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC', accessed_at: null, length: 1, bytes: 1000, state: AVAILABLE}
- operation: addRules
  request: {dids: [*dataset], copies: 2, rse_expression: SITE_DISK|SITE_TAPE, account: root, lifetime: 2592000}
- operation: getRule
  parameters: &rule {rule: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c}
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: tour, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: SITE_DISK|SITE_TAPE, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC'}
- operation: listRules
  parameters: {account: root}
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: tour, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: SITE_DISK|SITE_TAPE, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', bytes: 1000}
- operation: listDIDRules
  parameters: *dataset
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: tour, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: SITE_DISK|SITE_TAPE, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', bytes: 1000}
- operation: listAssociatedRules
  parameters: *file
  response: {id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, subscription_id: null, account: root, scope: tour, name: run, did_type: DATASET, state: OK, error: null,
      rse_expression: SITE_DISK|SITE_TAPE, copies: 2, expires_at: 'Sat, 31 Jan 2026 10:00:00 UTC', weight: null, locked: false, locks_ok_cnt: 2,
      locks_replicating_cnt: 0, locks_stuck_cnt: 0, source_replica_expression: null, activity: User Subscriptions, grouping: DATASET, notification: 'NO',
      stuck_at: null, purge_replicas: false, ignore_availability: false, ignore_account_limit: false, priority: 3, comments: null, child_rule_id: null,
      eol_at: null, split_container: false, meta: null, deleted_at: null, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu,
        01 Jan 2026 10:00:00 UTC', bytes: 1000}
- operation: listRuleLocks
  parameters: *rule
  response: {scope: tour, name: run1.root, rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: SITE_DISK, state: OK, rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c}
- operation: listRuleNeighbours
  parameters: *rule
  response: [{rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, rse: SITE_DISK, files: 1}, {rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, rse: SITE_TAPE,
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
  request: {rse_expression: OTHER_DISK}
- operation: deleteRule
  parameters: *rule
  request: {purge_replicas: false}
- operation: listRuleHistoryOfDID
  parameters: *dataset
  response: {rule_id: 7f3c9a1be2d04c5f8a6b0d1e2f3a4b5c, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC',
      rse_expression: SITE_DISK|SITE_TAPE, state: OK, account: root, locks_ok_cnt: 2, locks_stuck_cnt: 0, locks_replicating_cnt: 0}
- operation: declareSuspiciousReplicas
  request: {pfns: ['davs://se.example.org:443/data/tour/run2.root'], reason: reading timed out}
  response: {}
- operation: listSuspiciousReplicas
  parameters: {rse_expression: SITE_DISK}
  response: [{scope: tour, name: run2.root, rse: SITE_DISK, rse_id: f03799b92d354db1b93475aa3d5b27a4, cnt: 1, created_at: 'Thu, 01 Jan 2026 10:00:00
          UTC'}]
- operation: declareBadPFNs
  request: {pfns: ['davs://se.example.org:443/data/tour/run2.root'], state: SUSPICIOUS, reason: reading timed out}
- operation: declareBadReplicas
  request: {pfns: ['davs://se.example.org:443/data/tour/run2.root'], reason: checksum is wrong}
  response: {}
- operation: declareBad
  request: {replicas: [{scope: tour, name: run2.root, rse: SITE_DISK}], reason: checksum is wrong}
  response: {SITE_DISK: ['tour:run2.root Already declared']}
- operation: declareBadDIDs
  request: {rse: SITE_DISK, dids: [{scope: tour, name: run4.root}], reason: the disk failed}
  response: []
- operation: listBadReplicas
  parameters: {rse: SITE_DISK}
  response: {scope: tour, name: run2.root, rse: SITE_DISK, rse_id: f03799b92d354db1b93475aa3d5b27a4, state: SUSPICIOUS, created_at: 'Thu, 01 Jan
        2026 10:00:00 UTC', updated_at: 'Thu, 01 Jan 2026 10:00:00 UTC'}
- operation: summarizeBadReplicas
  parameters: {rse_expression: SITE_DISK}
  response: {BAD: 1, rse_id: f03799b92d354db1b93475aa3d5b27a4, rse: SITE_DISK, created_at: 'Thu, 01 Jan 2026 00:00:00 UTC', reason: checksum is
        wrong}
- operation: quarantineFiles
  request: &stray {rse: SITE_DISK, replicas: [{path: tour/stray.root}]}
- operation: listQuarantinedFiles
  parameters: {rse: SITE_DISK}
  response: {rse: SITE_DISK, path: tour/stray.root, scope: null, name: null, bytes: 0, created_at: 'Thu, 01 Jan 2026 10:00:00 UTC', pfns: ['davs://se.example.org:443/data/tour/stray.root']}
- operation: releaseQuarantinedFiles
  request: *stray
- operation: updateReplicaStates
  request: {rse: SITE_DISK, files: [{scope: tour, name: run3.root, state: UNAVAILABLE}]}
- operation: setTombstones
  request: {replicas: [{scope: tour, name: run3.root, rse: SITE_DISK}]}
- operation: deleteReplicas
  request: {rse: SITE_DISK, files: [{scope: tour, name: run3.root}]}

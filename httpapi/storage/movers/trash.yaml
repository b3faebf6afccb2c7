paths:
  /trash:
    get:
      tags: [movers]
      summary: List the files in the trash.
      description: An account sees the files whose DID or scope it owns. It sees all files at the RSEs where it may delete replicas or is the mover. A reader sees the files that lie at their original paths, which a check needs.
      parameters:
        - {name: rse_expression, in: query, schema: {type: string}, description: An RSE expression. The default is all RSEs.}
        - {name: scope, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}, description: Needs `scope`.}
        - {name: prefix, in: query, schema: {type: string}, description: Only names that begin with this text. Needs `scope`.}
        - {name: id, in: query, schema: {type: string}, description: 'Only these entries, separated by commas. An id that is not in the trash is skipped.'}
        - {name: deleted_by, in: query, schema: {type: string}, description: Only the files that this account has deleted.}
        - {name: rule_id, in: query, schema: {type: string}, description: Only the files for which this rule was the last to lock them. The first digits of its id suffice.}
        - {name: since, in: query, schema: {type: string}, description: 'Only files deleted at or after this time, such as 2026-12-31T23:59:59.'}
        - {name: withdrawn, in: query, schema: {type: boolean}, description: Only the entries that the trash holds for withdrawn files.}
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - &consistency {$ref: '#/components/parameters/Consistency'}
        - &consistencyHeader {$ref: '#/components/parameters/ConsistencyHeader'}
        - &maxStale {$ref: '#/components/parameters/MaxStale'}
        - &maxStaleHeader {$ref: '#/components/parameters/MaxStaleHeader'}
        - &minIndex {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The entries, the oldest first. With `scope` and without `since`, they are sorted by name.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/TrashEntry'}}}
        <<: &readRefusals
          '400': {$ref: '#/components/responses/BadRequest'}
          '401': {$ref: '#/components/responses/Unauthorized'}
          '404': {$ref: '#/components/responses/NotFound'}
          '406': {$ref: '#/components/responses/NotAcceptable'}
          '503': {$ref: '#/components/responses/Busy'}
  /trash/usage:
    get:
      tags: [movers]
      summary: Get the size of the trash at each RSE that has files in its trash.
      parameters: [{name: rse, in: query, schema: {type: string}, description: 'Only this RSE, even if its trash is empty.'},
        *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses:
        '404': {$ref: '#/components/responses/NotFound'}
        '200':
          description: The sizes, sorted by the name of the RSE.
          content: {application/json: {schema: &usages {type: array, items: {$ref: '#/components/schemas/TrashUsage'}}}}
        <<: *readRefusals
  /trash/restore:
    post:
      tags: [movers]
      summary: Ask movers to restore files from the trash. The request is accepted for all the files or for none.
      description: Allowed for the owner of the DID or its scope, and for accounts that may delete replicas at the RSE. If a name or path is in use, the
        response is 409. So it is for an owner who lacks room, or whose entry was emptied or is at a closed RSE. An entry leaves the list when a mover has restored it. If that fails, the entry is `KEPT` again and has an `error`.
      parameters: [&key {$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody: &ids
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ids]
              properties:
                ids: {type: array, maxItems: 1000, items: {type: integer, format: int64, minimum: 0}}
      responses: &done
        '200': {description: The request is recorded.}
        <<: &refusals
          '400': {$ref: '#/components/responses/BadRequest'}
          '401': {$ref: '#/components/responses/Unauthorized'}
          '404': {$ref: '#/components/responses/NotFound'}
          '409': {$ref: '#/components/responses/Conflict'}
          '413': {$ref: '#/components/responses/TooLarge'}
          '422': {$ref: '#/components/responses/Unprocessable'}
          '503': {$ref: '#/components/responses/Busy'}
  /trash/empty:
    post:
      tags: [movers]
      summary: Ask movers to delete files from the trash before they expire. The request is accepted for all the files or for none.
      description: Allowed for accounts that may delete replicas at the RSE.
      parameters: [*key]
      requestBody: *ids
      responses: *done
  /trash/add:
    post:
      tags: [movers]
      summary: Create the trash entry for a file, before the mover moves the file to the trash.
      description: Identify the file by its leased deletion or copy job, or by its quarantined path. Then rename the file to `trash_path`, and report the
        entry as done.
        Without a report, another mover looks for the file when the lease expires. A quarantined file that another entry has at its path is refused.
        While deletions are paused, every request gets 409, and the file must stay where it is.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rse, bytes, mover_time]
              if: {not: {required: [path]}}
              then: {required: [scope, name]}
              properties:
                rse: {type: string}
                scope: {type: string}
                name: {type: string}
                lease: {type: integer, format: int64, minimum: 0, description: The lease of the deletion or the copy.}
                repair: {type: boolean, default: false, description: Set this if the lease belongs to a copy that replaces the file.}
                path: {type: string, description: 'A quarantined path, instead of scope, name and lease.'}
                bytes: {type: integer, minimum: 0, description: The size of the file on the storage.}
                mover_time: &moverTime {type: integer, minimum: 1, description: 'The mover''s clock, in microseconds since 1970.'}
                seconds: &seconds {type: integer, minimum: 0, maximum: 86400, default: 600, description: How long the lease lasts.}
                mover: &mover {$ref: '#/components/schemas/MoverReach'}
      responses:
        '200':
          description: The new entry. At an RSE with `trash_days=0`, an entry is made only for a quarantined file, a wanted file
            without another good copy, or a file with a GUID. The mover may purge any other file at once. At an RSE that keeps last copies, every file gets an entry.
          content:
            application/json:
              schema:
                type: object
                required: [trash]
                properties:
                  trash: {type: string, enum: ['on', 'off'], description: 'Whether the RSE has a trash.'}
                  id: {type: integer, format: int64}
                  lease: {type: integer, format: int64}
                  path: {type: string, description: The file's path below the prefix of the RSE.}
                  trash_path: {type: string, description: The file's path in the trash.}
                  remaining: {$ref: '#/components/schemas/RemainingCopies'}
                  may_stay: {type: boolean, description: 'If the storage cannot move the file, the mover may report the entry as `unmoved`.'}
                  declared_bad: {type: boolean, description: Set only for a repair at an RSE without a trash.}
                  unchanged_since: {type: integer, description: Set only for a repair at an RSE without a trash. It has the same meaning as in a deletion job.}
        <<: *refusals
  /trash/lease:
    post:
      tags: [movers]
      summary: Lease jobs that restore a file from the trash, purge a file, or check that a file has reached the trash.
      description: The state of an entry says what the mover must do. For `MOVING`, check whether the file has reached the trash. For `RESTORING`, move
        the file back. For `PURGING`, delete the file.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [mover_time]
              properties:
                rse_expression: {type: string, description: An RSE expression. The default is all RSEs.}
                limit: {type: integer, minimum: 0, default: 100, description: 'The maximum number of entries. One lease has at most 1,000, of which at most 50 are restores.'}
                purge: {type: boolean, default: false, description: Also lease files to delete.}
                keeps_last_copies: {type: boolean, default: false, description: 'The mover obeys `remaining.keep_last_copies`. Other movers get no purge at an RSE that keeps last copies. If they get no job while a purge is due at an RSE that keeps last copies by default, the response is 409.'}
                mover_time: *moverTime
                seconds: *seconds
                mover: *mover
      responses:
        '200':
          description: The entries, and the RSEs that lack space.
          content:
            application/json:
              schema:
                type: object
                required: [jobs, alarms]
                properties:
                  jobs: {type: array, items: {$ref: '#/components/schemas/TrashEntry'}}
                  alarms: *usages
        <<: *refusals
  /trash/report:
    post:
      tags: [movers]
      summary: Report the results of leased jobs on files in the trash.
      description: A report counts only if it names the latest lease of its entry. One request can report at most 50 restores.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reports]
              properties:
                reports:
                  type: array
                  maxItems: 1000
                  items:
                    type: object
                    required: [id, lease, outcome]
                    properties:
                      id: {type: integer, format: int64, minimum: 0}
                      lease: {type: integer, format: int64, minimum: 0}
                      outcome: {type: string, enum: [done, failed, returned]}
                      reason: {type: string, description: 'Why the job failed or, for a new entry, why its file was not purged at once. The first 250 bytes are stored.'}
                      missing: {type: boolean, description: 'The file of a `MOVING` entry never reached the trash, so the catalogue removes the entry.'}
                      unmoved: {type: boolean, description: 'The storage cannot move the file of a new entry, so the file stays at its path until it is purged. For a restore: the path has equal content, so the file stays in the trash until it is emptied.'}
                      irreplaceable: {type: boolean, description: 'The mover has kept the file for a reason that no verification of another copy removes, such as different content. The entry then holds back no eviction.'}
                markers:
                  type: array
                  maxItems: 100
                  description: The marker files that the mover has looked for. An RSE without a marker gets the reported one, unless another RSE has it.
                  items:
                    type: object
                    required: [rse, id]
                    properties:
                      rse: {type: string}
                      id: {type: string, pattern: '^[0-9a-fA-F]{32}$', description: 'The id in the file `.dapple-trash/marker`, or the id that was expected.'}
                      missing: {type: boolean, description: 'The storage lacks this marker, so the RSE is away.'}
      responses: *done
  /deletions/paths:
    post:
      tags: [movers]
      summary: Find the replicas that are stored at some PFNs.
      description: The search covers all RSEs and all states. It ignores repeated slashes, the case of the host, default ports, and the scheme. A PFN is
        not escaped, so `?` and `#` belong to its path.
      parameters: [*consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [pfns]
              properties:
                pfns: {type: array, maxItems: 1000, items: {type: string}}
                rse: {type: string, description: 'The RSE of the PFNs. If you name it, the search also covers the same paths under its other protocols.'}
                in_trash: {type: boolean, description: Also look for trash entries.}
      responses:
        '200':
          description: The replicas, and the prefixes of all `file` protocols, among which a mover can look for symbolic links.
          content:
            application/json:
              schema:
                type: object
                required: [replicas, folders]
                properties:
                  replicas:
                    type: array
                    items:
                      type: object
                      required: [pfn, scope, name, rse, state]
                      properties: {pfn: {type: string}, scope: {type: string}, name: {type: string}, rse: {type: string}, state: {type: string}}
                  folders: {type: array, items: {type: string}}
                  in_trash: {type: array, items: {type: string}, description: 'On request: the PFNs at which the file of a trash entry still lies, or to which it is being restored.'}
        '413': {$ref: '#/components/responses/TooLarge'}
        <<: *readRefusals
components:
  schemas:
    TrashEntry:
      type: object
      required: [id, scope, name, rse, bytes, path, trash_path, trash_pfns, deleted_at, expires_at, deleted_by, cause, reason, replica, state]
      properties:
        id: {type: integer, format: int64}
        scope: {type: [string, 'null'], description: Null for a quarantined file.}
        name: {type: [string, 'null']}
        rse: {type: string}
        bytes: {type: integer, description: The size of the file in the trash.}
        adler32: {type: [string, 'null'], description: Null if the file may have other content.}
        md5: {type: [string, 'null']}
        sha256: {type: string, description: Present only if the file has a SHA-256.}
        path: {type: string, description: 'The file''s original path, below the prefix of the RSE.'}
        trash_path: {type: string, description: 'The file''s path in the trash. It equals `path` if the storage could not move the file.'}
        trash_pfns: {type: array, items: {type: string}, description: The URLs of the file in the trash.}
        deleted_at: {type: string}
        expires_at: {type: string}
        deleted_by: {type: [string, 'null'], description: 'The account that set the tombstone or owned the rule. If there is none, the account of the mover.'}
        cause: {type: string, enum: [rule_ended, detached, tombstone, no_space, cached, bad, repair, quarantine, outdated]}
        reason: {type: string, description: The cause in a sentence.}
        rule_id: {type: [string, 'null'], description: The last rule that locked the replica.}
        replica: {type: boolean, description: 'If true, a restore registers the replica again. Otherwise it only moves the file back.'}
        state: {type: string, enum: [MOVING, KEPT, RESTORING, PURGING]}
        error: {type: [string, 'null'], description: 'Why the last restore or purge failed, or why a file that is due stays. In a list, it also says what would release a kept file, with the commands that you may run.'}
        last_copy: {type: boolean, description: 'Only in a list: the file may be the last copy of its content. A mover has kept it, or no good replica replaces it at an RSE that protects last copies as well as its own, or in a catalogued folder without deletions. If its own RSE keeps no last copies, any good replica without a tombstone counts too.'}
        needs_other_copy: {type: boolean, description: 'Only in a list: the file expires only if a mover has read another copy, because its RSE keeps last copies.'}
        given_up: {type: boolean, description: 'Only in a list: an account has emptied the entry, or its deliberate deletion has expired. The RSE does not keep it as a last copy.'}
        earlier_content: {type: boolean, description: 'The file has got new content since. This content expires, even if it has no other copy.'}
        superseded_by: {type: string, enum: [content, file], description: 'Only in a list: the file later had other content, or another file had its name and is in the trash too. A restore by name skips the entry.'}
        held: {type: boolean, description: 'The file does not expire: a restore has found equal content at `path`, or `withdrawn` is set. An account can empty it from the trash.'}
        deliberate: {type: boolean, description: 'An account has deleted the file deliberately. Even its last copy expires, unless the RSE has `keep_last_copies=true`.'}
        withdrawn: {type: boolean, description: 'The copy went to the trash while its file was withdrawn. It is held until that file has content again.'}
        extra_seconds: {type: integer, description: 'Only in a lease: the time by which this entry''s lease is longer, so that the mover can read two copies.'}
        lease: {type: integer, format: int64, description: Only in a lease.}
        pfns: {type: array, items: {type: string}, description: 'Only in a lease: the URLs of `path`, in the order of `trash_pfns`.'}
        remaining: {$ref: '#/components/schemas/RemainingCopies'}
    RemainingCopies:
      type: object
      description: The terms of a purge. Without `keep_last_copies`, purge the file only if one of these copies exists with this size, or if the mover
        lacks its folder, protocol, host or login. With it, read one of these copies in full first, and compare it with the file. Report a purge that
        these terms forbid as failed.
      required: [bytes, copies]
      properties:
        scope: {type: string}
        name: {type: string, description: The present name of the file that has the copies.}
        bytes: {type: integer}
        adler32: {type: string}
        md5: {type: string}
        sha256: {type: string}
        replaced: {type: boolean, description: 'The file has had other content, so read the copy if possible.'}
        keep_last_copies: {type: boolean, description: The RSE keeps last copies.}
        superseded: {type: boolean, description: 'The file to purge was declared bad, replaced, or withdrawn for an accepted edit. The copy needs these checksums instead of its bytes.'}
        on_tape: {type: boolean, description: 'The file to purge is on a tape, and must not be read. The copy needs these checksums.'}
        copies:
          type: array
          items:
            type: object
            required: [rse, pfns]
            properties:
              rse: {type: string}
              pfns: {type: array, items: {type: string}, description: All URLs at which the copy can be read.}
              tape: {type: boolean, description: 'The RSE is a tape, so the mover must not read the content.'}
              verified: {type: boolean, description: 'The copy was read in full since the purge became due. That counts if the mover cannot read it. At an RSE that keeps last copies by default, it is also set for a tape whose copy was checked on arrival.'}
              marked: {type: boolean, description: The RSE has a marker.}
    TrashUsage:
      type: object
      required: [rse, files, bytes, days, alarm]
      properties:
        rse: {type: string}
        files: {type: integer}
        bytes: {type: integer}
        days: {type: number, description: 'How long new entries stay, or 0 if the trash is off.'}
        keep_last_copies: {type: boolean, description: 'Present if the RSE keeps last copies, by default or by its attribute.'}
        keeps_by_default: {type: boolean, description: 'Present if the RSE keeps last copies by default. The last copy of a file that was deleted deliberately then expires.'}
        kept_files: {type: integer, description: 'The files that are due, and that movers have not purged because the RSE keeps last copies. Absent if there are none.'}
        kept_bytes: {type: integer, description: The size of these files.}
        alarm: {type: [string, 'null'], description: 'Set while the RSE has too little free space, or has last copies without a rule and under a tenth free. It says how much space they take, and what frees it. Only movers of the RSE and accounts that may empty its trash see the names of their owners.'}

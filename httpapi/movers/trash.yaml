paths:
  /trash:
    get:
      tags: [movers]
      summary: List the files in the trash.
      description: An account sees the files whose DID or scope it owns. It sees all files at the RSEs where it may delete replicas or is the mover.
      parameters:
        - {name: rse_expression, in: query, schema: {type: string}, description: Which RSEs; all if it is missing.}
        - {name: scope, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}, description: Needs `scope`.}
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
          description: The oldest first. With a scope, they are in the order of their names.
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
      summary: The size of the trash of each RSE that has files in it.
      parameters: [{name: rse, in: query, schema: {type: string}, description: 'Only this RSE, even if its trash is empty.'},
        *consistency, *consistencyHeader, *maxStale, *maxStaleHeader, *minIndex]
      responses:
        '404': {$ref: '#/components/responses/NotFound'}
        '200':
          description: In the order of the RSEs' names. The list is empty below feature level 10.
          content: {application/json: {schema: &usages {type: array, items: {$ref: '#/components/schemas/TrashUsage'}}}}
        <<: *readRefusals
  /trash/restore:
    post:
      tags: [movers]
      summary: Ask movers to restore files, all or none.
      description: For the owner of the DID or its scope, and for accounts that may delete replicas at the RSE. If a name or path is in use, the answer is 409.
        An entry leaves the list when a mover has restored it. If that fails, the entry is `KEPT` again and has an `error`.
      parameters: [&key {$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody: &ids
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ids]
              properties:
                ids: {type: array, maxItems: 1000, items: {type: integer, minimum: 0}}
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
      summary: Ask movers to purge files before they expire, all or none.
      description: For accounts that may delete replicas at the RSE.
      parameters: [*key]
      requestBody: *ids
      responses: *done
  /trash/add:
    post:
      tags: [movers]
      summary: Record a file before moving it to the trash.
      description: Name the leased deletion or copy, or a quarantined path. Then rename the file to `trash_path`, and report the entry as done.
        Without a report, another mover looks for the file when the lease ends.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rse, bytes, mover_time]
              properties:
                rse: {type: string}
                scope: {type: string}
                name: {type: string}
                lease: {type: integer, minimum: 0, description: The lease of the deletion or the copy.}
                repair: {type: boolean, default: false, description: The lease is that of a copy that replaces the file.}
                path: {type: string, description: 'A quarantined path, instead of scope, name and lease.'}
                bytes: {type: integer, minimum: 0, description: The size on the storage.}
                mover_time: &moverTime {type: integer, description: 'The mover''s clock, in microseconds since 1970.'}
                seconds: &seconds {type: integer, minimum: 0, maximum: 86400, default: 600, description: How long the lease lasts.}
                mover: &mover {type: [object, 'null'], description: 'What the mover can do, as for `/deletions/lease`.'}
      responses:
        '200':
          description: The entry, if the trash is on. A quarantined file gets one in any case, so that it can go back if it was registered meanwhile.
          content:
            application/json:
              schema:
                type: object
                required: [trash]
                properties:
                  trash: {type: string, enum: ['on', 'off', unsupported], description: It is unsupported below feature level 10.}
                  id: {type: integer}
                  lease: {type: integer}
                  path: {type: string, description: The file's path below the prefix of the RSE.}
                  trash_path: {type: string, description: Its path in the trash.}
                  declared_bad: {type: boolean, description: For a repair without a trash.}
                  unchanged_since: {type: integer, description: 'For a repair without a trash: as for a deletion.'}
        <<: *refusals
  /trash/lease:
    post:
      tags: [movers]
      summary: Lease files of the trash.
      description: The state of an entry is its task. Look for a file that is `MOVING`, move one that is `RESTORING` back, and delete one that is `PURGING`.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [mover_time]
              properties:
                rse_expression: {type: string, description: Which RSEs; all if it is missing.}
                limit: {type: integer, minimum: 0, default: 100, description: 'How many at most. A lease has at most 1,000, of which 50 are restores.'}
                purge: {type: boolean, default: false, description: Also lease files to delete.}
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
      summary: Say what became of leased files of the trash.
      description: A report counts only with the last lease of its entry. One request can report at most 50 restores.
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
                      id: {type: integer, minimum: 0}
                      lease: {type: integer, minimum: 0}
                      outcome: {type: string, enum: [done, failed, returned]}
                      reason: {type: string, description: Why it failed. 250 bytes of it are kept.}
                      missing: {type: boolean, description: 'A file that was `MOVING` never reached the trash, so its entry is forgotten.'}
      responses: *done
  /deletions/paths:
    post:
      tags: [movers]
      summary: Find the replicas whose files have some PFNs.
      description: >-
        It looks at all RSEs and all states, and ignores the spelling: repeated slashes, the case of the host, default ports, and the scheme.
        A PFN is not escaped, so `?` and `#` belong to its path.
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
                rse: {type: string, description: The RSE of the PFNs. Then the same files are also looked for by its other protocols.}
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
        '413': {$ref: '#/components/responses/TooLarge'}
        <<: *readRefusals
components:
  schemas:
    TrashEntry:
      type: object
      required: [id, scope, name, rse, bytes, path, trash_path, trash_pfns, deleted_at, expires_at, deleted_by, cause, reason, replica, state]
      properties:
        id: {type: integer}
        scope: {type: [string, 'null'], description: Null for a quarantined file.}
        name: {type: [string, 'null']}
        rse: {type: string}
        bytes: {type: integer, description: The size of the file in the trash.}
        adler32: {type: [string, 'null'], description: Null if the file may have other content.}
        md5: {type: [string, 'null']}
        path: {type: string, description: Where the file was below the prefix of the RSE.}
        trash_path: {type: string, description: Where it is.}
        trash_pfns: {type: array, items: {type: string}, description: The URLs of the file in the trash.}
        deleted_at: {type: string}
        expires_at: {type: string}
        deleted_by: {type: [string, 'null'], description: 'The account that set the tombstone or owned the rule, and else that of the mover.'}
        cause: {type: string, enum: [rule_ended, detached, tombstone, no_space, cached, bad, repair, quarantine]}
        reason: {type: string, description: The cause in a sentence.}
        rule_id: {type: [string, 'null'], description: The last rule that locked the replica.}
        replica: {type: boolean, description: A restore registers the file again. Otherwise it only moves the file back.}
        state: {type: string, enum: [MOVING, KEPT, RESTORING, PURGING]}
        error: {type: [string, 'null'], description: Why the last restore or purge failed.}
        lease: {type: integer, description: Only in a lease.}
        pfns: {type: array, items: {type: string}, description: 'Only in a lease: the URLs of `path`, in the order of `trash_pfns`.'}
    TrashUsage:
      type: object
      required: [rse, files, bytes, days, alarm]
      properties:
        rse: {type: string}
        files: {type: integer}
        bytes: {type: integer}
        days: {type: number, description: 'How long new entries stay, or 0 if the trash is off.'}
        alarm: {type: [string, 'null'], description: Set while the storage reports too little free space.}

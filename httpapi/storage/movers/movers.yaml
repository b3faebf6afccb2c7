paths:
  /transfers/lease:
    post:
      tags: [movers]
      summary: Lease copy jobs, so that no other mover works on them until the lease expires.
      description: Returns the most urgent copies that no other mover has leased. If a mover dies, its lease expires and another mover gets the copy, so a
        copy can be made twice. If a job has no source, report it as failed. While deletions are paused, copies that would replace a stored file wait.
      parameters: [&key {$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                rse_expression: {type: string, description: Selects the destination RSEs. The default is all RSEs.}
                limit: &limit {type: integer, minimum: 0, default: 100, description: 'The maximum number of jobs. One lease never has more than 1,000.'}
                seconds: &seconds {type: integer, minimum: 0, maximum: 86400, default: 600, description: How long the lease lasts.}
                mover: &mover {$ref: '#/components/schemas/MoverReach'}
      responses:
        '200':
          description: The leased copies, and the expiry of the lease.
          content:
            application/json:
              schema:
                type: object
                required: [until, jobs]
                properties:
                  until: &until {type: string}
                  jobs: {type: array, items: {$ref: '#/components/schemas/Copy'}}
                  more: {type: boolean, description: There may be more jobs for this mover. Ask again at once.}
        <<: &refusals
          '400': {$ref: '#/components/responses/BadRequest'}
          '401': {$ref: '#/components/responses/Unauthorized'}
          '404': {$ref: '#/components/responses/NotFound'}
          '409': {$ref: '#/components/responses/Conflict'}
          '413': {$ref: '#/components/responses/TooLarge'}
          '422': {$ref: '#/components/responses/Unprocessable'}
          '503': {$ref: '#/components/responses/Busy'}
          '504': {$ref: '#/components/responses/OutcomeUnknown'}
          '507': {$ref: '#/components/responses/NoSpace'}
  /transfers/renew:
    post:
      tags: [movers]
      summary: Extend the leases of copy jobs.
      description: If a copy is missing from the response, it is no longer needed or another mover has leased it. Abandon that copy.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [jobs]
              properties:
                jobs: {type: array, maxItems: 10000, items: {$ref: '#/components/schemas/Job'}}
                seconds: *seconds
      responses:
        '200':
          description: The copies that the mover still holds, and the new expiry of their lease.
          content:
            application/json:
              schema:
                type: object
                required: [until, jobs]
                properties: {until: *until, jobs: {type: array, items: {$ref: '#/components/schemas/Job'}}}
        <<: *refusals
  /transfers/report:
    post:
      tags: [movers]
      summary: Report the results of copy jobs.
      description: The outcome `done` makes the replica AVAILABLE, unless another mover has leased the copy since. A `failed` copy is retried after 1
        minute, and again after 2 minutes. After the third failure, its rules become STUCK and show the reason. Sending a report twice is safe.
      parameters: [*key]
      requestBody: &report
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [reports]
              properties: {reports: {type: array, maxItems: 10000, items: {$ref: '#/components/schemas/JobReport'}}}
      responses: &reported
        '200': {description: The report was accepted., content: {text/html: {schema: {type: string}}}}
        <<: *refusals
  /deletions/lease:
    post:
      tags: [movers]
      summary: Lease replicas that are due for deletion, so that no other mover works on them until the lease expires.
      description: Returns the replicas whose tombstone has passed, the oldest tombstone first. They become BEING_DELETED, so that clients no longer read
        them and rules no longer lock them. Until the mover reports or the lease expires, clients cannot delete them or change their state.
      parameters: [*key]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                rse_expression: {type: string, description: Selects the RSEs at which to delete. The default is all RSEs.}
                limit: *limit
                seconds: *seconds
                mover: *mover
                keeps_last_copies: {type: boolean, default: false, description: 'The mover destroys nothing at an RSE that keeps last copies. Without this field or `mover.sha256`, it gets no deletions there. If it then gets no job while a deletion is due at an RSE that keeps last copies by default, the response is 409.'}
                greedy: {type: boolean, default: false, description: Also leases replicas that could stay as a cache while there is free space.}
      responses:
        '200':
          description: The leased replicas, and the expiry of the lease.
          content:
            application/json:
              schema:
                type: object
                required: [until, jobs]
                properties:
                  until: *until
                  jobs: {type: array, items: {$ref: '#/components/schemas/Deletion'}}
                  folders: {type: array, items: {type: string}, description: 'The prefixes of all `file` protocols, among which a mover can look for symbolic links.'}
        <<: *refusals
  /deletions/report:
    post:
      tags: [movers]
      summary: Report the results of deletions.
      description: The outcome `done` removes the replica from the catalogue, unless another mover has leased it since. A file is removed with its last
        replica. A `failed` deletion is leased again after 10 minutes. Sending a report twice is safe.
      parameters: [*key]
      requestBody: *report
      responses: *reported
  /deletions/storages:
    get:
      tags: [movers]
      summary: List the storage systems whose free space a mover should measure.
      description: Lists the RSEs that no mover has measured within the last minute, if they have the limit `MinFreeSpace`, or keep last copies and have unlocked replicas or files
        in their trash. Report each result with `PUT /rses/{rse}/usage` and the source `storage`. Include the value `stored` from this list.
      parameters:
        - {name: markers, in: query, schema: {type: boolean}, description: 'Instead, list all RSEs with the state of their marker files. Does not go with `rse_expression`.'}
        - {name: rse_expression, in: query, schema: {type: string}, description: An RSE expression. The default is all RSEs.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The storage systems.
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Storage'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /replicas/changed:
    post:
      tags: [movers]
      summary: Mark a replica as changed if its file was modified after it was registered or copied.
      description: Call this route before you declare a file damaged, and before you report the checksum of a file that had none. A changed replica stays
        AVAILABLE, is listed as SUSPICIOUS, is not repaired, and does not count as a good copy.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rse, scope, name, reason, modified_us, clock_us]
              properties:
                rse: {type: string}
                scope: {type: string}
                name: {type: string}
                reason: {type: string, maxLength: 255, description: How the file differs from the catalogue.}
                modified_us: {type: integer, minimum: 1, description: 'The modification time of the file, in microseconds since 1970.'}
                clock_us: {type: integer, minimum: 1, description: 'The current time by the clock of the storage, in microseconds since 1970.'}
                if_version: {type: integer, minimum: 0, description: 'The version that the replica had when it was read. If the version has changed, the response is 412.'}
      responses:
        '200':
          description: Whether the replica counts as changed.
          content:
            application/json:
              schema:
                type: object
                required: [changed]
                properties: {changed: {type: boolean}}
        <<: *refusals
        '412': {$ref: '#/components/responses/PreconditionFailed'}
  /replicas/damaged:
    post:
      tags: [movers]
      summary: Declare a replica bad after you have read it and found it damaged.
      description: Rules then copy the file again. If no other RSE has a readable copy, the replica is declared SUSPICIOUS instead, and stays AVAILABLE.
        Before you call this route, read the file twice, and read another file on the same storage. Each RSE accepts 100 declarations per hour,
        or the number in its attribute `damaged_per_hour`. Further requests get 503, and so do all while deletions are paused.
      parameters: [*key]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [rse, scope, name, reason]
              properties:
                rse: {type: string}
                scope: {type: string}
                name: {type: string}
                reason: {type: string, maxLength: 255, description: What is wrong with the file.}
                if_version: {type: integer, minimum: 0, description: 'The version that the replica had when it was read. If the version has changed, the response is 412.'}
      responses:
        '201':
          description: The state with which the replica was declared.
          content:
            application/json:
              schema:
                type: object
                required: [state]
                properties: {state: {type: string, enum: [BAD, SUSPICIOUS]}}
        <<: *refusals
        '412': {$ref: '#/components/responses/PreconditionFailed'}
components:
  schemas:
    MoverReach:
      type: [object, 'null']
      description: The storage that the mover can reach. The mover gets only jobs that it can perform. Without this field, it can get any job that needs no SHA-256.
      properties:
        schemes: {type: array, items: {type: string}, maxItems: 100, description: 'The protocols that the mover supports, such as davs.'}
        hosts: {type: array, items: {type: string}, maxItems: 100, description: 'The servers, or domains such as .example.org, that the mover may use. The default is all servers.'}
        folders: {type: array, items: {type: string}, maxItems: 100, description: The folders on the mover's host that file:// may use.}
        folder_rses: {type: [string, 'null'], description: An expression for the RSEs whose files are in these folders. The default is all RSEs.}
        sha256: {type: [boolean, 'null'], description: The mover compares and reports the SHA-256 of a file that has one. Other movers get no copy job for a file that has only this checksum.}
    Storage:
      type: object
      required: [rse, pfns]
      properties:
        rse: {type: string}
        pfns: {type: array, items: {type: string}, description: 'The URL of the RSE''s root folder for each protocol, the preferred one first.'}
        stored: {type: integer, description: The number of bytes that the catalogue counts at the RSE., minimum: 0}
        marker: {type: string, description: 'With `markers`, instead of `stored`: the id that the marker must have. It is empty if the RSE has no marker yet.'}
        away: {type: boolean, description: 'With `markers`: the marker was missing when a mover last looked.'}
        may_report: {type: boolean, description: 'With `markers`: the RSE has a marker or may get one, and your account may report it with `POST /trash/report`.'}
        confined_folders: {type: array, items: {type: string}, description: 'With `markers`, at a local RSE: the folders of confined accounts below the root. Follow no symbolic link out of them.'}
        has_files: {type: boolean, description: 'With `markers`: the RSE has available replicas.'}
        due: {type: boolean, description: 'With `markers`: no mover has found the marker within the last 10 minutes.'}
    Job:
      type: object
      required: [scope, name, rse, lease]
      properties: &job
        scope: {type: string}
        name: {type: string}
        rse: {type: string}
        lease: {type: integer, minimum: 0, description: Identifies this lease among all leases of the same job.}
    JobReport:
      type: object
      required: [scope, name, rse, lease, outcome]
      properties:
        <<: *job
        outcome: {type: string, enum: [done, failed, returned], description: '`returned` means that the job was not attempted, so another mover can lease it at once.'}
        reason: {type: string, description: Why the job failed. The first 250 bytes are stored.}
        cause: {type: string, description: 'The category of a failure: `no_source`, `refused`, `damaged`, `stalled`, `no_room` or `other`. Any other text counts as `other`.'}
        source: {type: string, description: The RSE from which the file was copied. `/reports/moved` uses it.}
        adler32: {type: string, description: 'The Adler-32 of a finished copy. If the catalogue lacks this checksum or `md5`, it stores the reported one if `source` has the oldest replica and the account is a mover there.'}
        md5: {type: string}
        sha256: {type: string, description: 'The SHA-256 of a finished copy. The catalogue compares it, but never stores it. If the file has only this checksum, a report without it counts as a failure.'}
        confirmed: {type: boolean, description: 'The storage has confirmed a reported checksum, or the mover has read the copy back. Otherwise a copy to a tape''s server replaces no other copy until it is verified.'}
    Deletion:
      type: object
      required: [scope, name, rse, lease, bytes, adler32, md5, pfns]
      properties:
        <<: &deletion
          <<: *job
          bytes: {type: integer}
          adler32: {type: [string, 'null']}
          md5: {type: [string, 'null']}
          sha256: {type: string, description: Present only if the file has a SHA-256.}
          pfns: {type: array, items: {type: string}, description: 'The URLs at which to delete the file, the preferred one first.'}
        lost:
          type: boolean
          description: The replica was declared bad and may be the last copy. Verify the damage before you delete it, because the deletion can be final.
        others:
          type: array
          description: Up to 32 other replicas of the file, which stay. If one of them is the same file on the storage, report the job as done and delete
            nothing.
          items:
            type: object
            required: [rse, pfns]
            properties: {rse: {type: string}, pfns: {type: array, items: {type: string}}}
        unproven:
          type: boolean
          description: The replica was UNAVAILABLE. Its copy may have failed because its address leads to the same stored file as another replica.
            A replica that was BAD has this flag too.
        trash: {type: string, enum: ['on', 'off'], description: 'Whether the RSE has a trash.'}
        purge: {type: boolean, description: 'If true, the mover may delete the file permanently. Otherwise the mover must move the file to the trash.'}
        path: {type: string, description: The file's path below the prefix of the RSE.}
        unchanged_since: &unchanged {type: integer, description: A time in microseconds since 1970. A file with a later modification time has been changed.}
        never_arrived_since: {type: integer, description: 'The time at which the replica was requested, if it has never been available. An older file at its path is not this replica''s file.'}
        shared_with: {type: string, description: A replica of another DID has the same file. Report the job as done and delete nothing.}
        remaining: {$ref: '#/components/schemas/RemainingCopies'}
        survivor:
          type: object
          description: Another replica of the file, which cannot be deleted until this job is reported or its lease expires. If there is none, the job may
            delete the last copy.
          required: [rse, pfns, proven]
          properties:
            rse: {type: string}
            pfns: {type: array, items: {type: string}, description: The URLs at which this mover can read that replica.}
            proven: {type: boolean, description: 'A mover has written or read that replica, and it has not been reported or changed since.'}
            forgeable: {type: boolean, description: 'An account that cannot vouch for the file supplied that replica, so a matching Adler-32 does not prove its content.'}
            unchanged_since: *unchanged
    Copy:
      type: object
      required: [scope, name, rse, lease, bytes, adler32, md5, pfns, activity, priority, attempts, sources]
      properties:
        <<: *deletion
        pfns: {type: array, items: {type: string}, description: 'The URLs at which to write the copy, the preferred one first.'}
        activity: {type: string}
        priority: {type: integer}
        attempts: {type: integer, description: The number of failed attempts so far.}
        unvouched: {type: boolean, description: 'An account that cannot vouch for the file has registered the destination. Accept an existing file there only if its MD5 or SHA-256 is right, or if it equals a source.'}
        sources:
          type: array
          description: The RSEs from which the file can be read, the nearest first.
          items: {type: object, required: [rse, pfns], properties: {rse: {type: string}, pfns: {type: array, items: {type: string}}}}

paths:
  /transfers/lease:
    post:
      tags: [movers]
      summary: Lease copies to make.
      description: The most urgent copies that nobody else has. Whoever dies with a lease loses it at its end, and somebody else gets the copy; so a
        copy may be made twice. A source may be missing, and the copy then has to be reported as failed.
      parameters: [&key {$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                rse_expression: {type: string, description: Where the copies are to be; anywhere if it is missing.}
                limit: &limit {type: integer, minimum: 0, default: 100, description: 'How many at most. More than 1,000 are never given at once.'}
                seconds: &seconds {type: integer, minimum: 0, maximum: 86400, default: 600, description: How long the lease lasts.}
                mover: &mover
                  type: [object, 'null']
                  description: What the mover can do. It gets only such jobs. A mover that does not say it gets all.
                  properties:
                    schemes: {type: array, items: {type: string}, maxItems: 100, description: 'The protocols that it speaks, such as davs.'}
                    hosts: {type: array, items: {type: string}, maxItems: 100, description: 'The servers that it may use, or domains such as .example.org; all if it is missing.'}
                    folders: {type: array, items: {type: string}, maxItems: 100, description: 'The folders of its host that file:// may use.'}
                    folder_rses: {type: [string, 'null'], description: RSE expression of the RSEs whose files are in these folders; all if it is missing.}
      responses:
        '200':
          description: The copies, and when the lease ends.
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
      summary: Keep copies for longer.
      description: A copy that is not in the answer has ended, or somebody else has it; there is no use in going on with it.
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
          description: The copies that the mover still has, and when their lease ends.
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
      summary: Say what became of copies.
      description: A copy that is `done` makes its replica AVAILABLE, if nobody else has leased it since. One that has `failed` is tried again after
        1 minute, then 2; after the third time its rules are STUCK and show the reason. A report that comes twice changes nothing more.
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
        '200': {description: Taken., content: {text/html: {schema: {type: string}}}}
        <<: *refusals
  /deletions/lease:
    post:
      tags: [movers]
      summary: Lease replicas to delete.
      description: Those whose tombstone has passed, longest ago first. They are BEING_DELETED from then on, so that nobody reads them any more and no
        rule takes them. Until they are reported or the lease ends, clients cannot delete them or change their state.
      parameters: [*key]
      requestBody:
        content:
          application/json:
            schema:
              type: object
              properties:
                rse_expression: {type: string, description: Where to delete; everywhere if it is missing.}
                limit: *limit
                seconds: *seconds
                mover: *mover
                greedy: {type: boolean, default: false, description: Also replicas that may stay as a cache while there is space.}
      responses:
        '200':
          description: The replicas, and when the lease ends.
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
      summary: Say what became of replicas to delete.
      description: A replica that is `done` leaves the catalogue if nobody else has leased it since, and so does its file with the last one. One that has `failed` is given again after 10 minutes.
        A report that comes twice changes nothing more.
      parameters: [*key]
      requestBody: *report
      responses: *reported
  /deletions/storages:
    get:
      tags: [movers]
      summary: Storages to ask for their free space.
      description: >-
        Those of RSEs that keep space free (limit `MinFreeSpace`) and that no mover has asked within the last minute.
        Report what they say with `PUT /rses/{rse}/usage` and the source `storage`, and with `stored` as it is here.
      parameters:
        - {name: rse_expression, in: query, schema: {type: string}, description: Which RSEs; all if it is missing.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The storages.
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
      description: Send it for a file that is not what the catalogue says, before you declare it damaged, and for a file without a checksum,
        before you report one. A changed replica stays AVAILABLE, is listed as SUSPICIOUS, is not repaired, and does not count as a good copy.
        Below feature level 10, the answer is 503.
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
                reason: {type: string, maxLength: 255, description: How the file differs.}
                modified_us: {type: integer, minimum: 1, description: 'The modification time of the file, in microseconds since 1970.'}
                clock_us: {type: integer, minimum: 1, description: 'The current time by the clock of the storage, in microseconds since 1970.'}
                if_version: {type: integer, description: 'The version that the replica had when it was read. If it has another one, the answer is 412.'}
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
      summary: Declare a replica bad that was read and is not what the catalogue says.
      description: Rules then copy the file again. If it cannot be read at another RSE, the replica is declared SUSPICIOUS instead, and stays AVAILABLE.
        Read the file twice before, and another one of the same storage. At each RSE, up to 100 replicas are declared in an hour, or as many as its attribute
        `damaged_per_hour` says; the answer is 503 then.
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
                if_version: {type: integer, description: 'The version that the replica had when it was read. If it has another one, the answer is 412.'}
      responses:
        '201':
          description: What the replica was declared to be.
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
    Storage:
      type: object
      required: [rse, pfns, stored]
      properties:
        rse: {type: string}
        pfns: {type: array, items: {type: string}, description: 'The folder with all its files, by each protocol, the preferred one first.'}
        stored: {type: integer, description: How many bytes the catalogue knows to be there., minimum: 0}
    Job:
      type: object
      required: [scope, name, rse, lease]
      properties: &job
        scope: {type: string}
        name: {type: string}
        rse: {type: string}
        lease: {type: integer, description: Tells the lease from all others of the same job.}
    JobReport:
      type: object
      required: [scope, name, rse, lease, outcome]
      properties:
        <<: *job
        outcome: {type: string, enum: [done, failed, returned], description: '`returned` means not tried: somebody else may have the job at once.'}
        reason: {type: string, description: Why it failed. 250 bytes of it are kept.}
        cause: {type: string, description: 'The group that a failure belongs to: `no_source`, `refused` by a storage, `damaged` source, `stalled`, `no_room` or `other`. Any other text counts as `other`.'}
        source: {type: string, description: The RSE that a copy came from; `/reports/moved` counts it.}
        adler32: {type: string, description: 'With `md5`, the checksums of a done copy. The file gets those that it lacks.'}
        md5: {type: string}
    Deletion:
      type: object
      required: [scope, name, rse, lease, bytes, adler32, md5, pfns]
      properties:
        <<: &deletion
          <<: *job
          bytes: {type: integer}
          adler32: {type: [string, 'null']}
          md5: {type: [string, 'null']}
          pfns: {type: array, items: {type: string}, description: 'Where to delete the file, the preferred one first.'}
        lost:
          type: boolean
          description: The replica was declared bad and may be the last copy. Make sure that it is damaged, because nothing brings the file back.
        others:
          type: array
          description: Up to 32 replicas of the file that stay. If one is the same file on the storage, report the job as done and delete nothing.
          items:
            type: object
            required: [rse, pfns]
            properties: {rse: {type: string}, pfns: {type: array, items: {type: string}}}
        unproven:
          type: boolean
          description: The replica was UNAVAILABLE. Its copy may have failed because it is one of the others, by another address.
            Since feature level 10, a replica that was BAD has this flag too.
        trash: {type: string, enum: ['on', 'off', unsupported], description: Whether the RSE has a trash. It is unsupported below feature level 10.}
        unchanged_since: &unchanged {type: integer, description: 'A file with a later modification time has been changed. In microseconds since 1970.'}
        never_arrived_since: {type: integer, description: When a replica was requested that has never been available. An older file is not its file.}
        shared_with: {type: string, description: A replica of another DID has the same file. Report the job as done and delete nothing.}
        survivor:
          type: object
          description: The replica that stays until this job is reported or its lease ends. Without one, this may be the last copy.
          required: [rse, pfns, proven]
          properties:
            rse: {type: string}
            pfns: {type: array, items: {type: string}, description: Where this mover can read it.}
            proven: {type: boolean, description: 'A mover has written or read it, and nothing has put it in doubt since.'}
            forgeable: {type: boolean, description: 'A stranger has supplied it, so that its adler32 proves nothing.'}
            unchanged_since: *unchanged
    Copy:
      type: object
      required: [scope, name, rse, lease, bytes, adler32, md5, pfns, activity, priority, attempts, sources]
      properties:
        <<: *deletion
        pfns: {type: array, items: {type: string}, description: 'Where to write the copy, the preferred one first.'}
        activity: {type: string}
        priority: {type: integer}
        attempts: {type: integer, description: How often movers have failed.}
        unvouched: {type: boolean, description: 'A stranger has registered the destination. Accept a file that is there by its md5, or compare it with a source.'}
        sources:
          type: array
          description: Where to read the file, the nearest first.
          items: {type: object, required: [rse, pfns], properties: {rse: {type: string}, pfns: {type: array, items: {type: string}}}}

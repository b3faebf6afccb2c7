paths:
  /cluster/status:
    get:
      tags: [system]
      summary: Get the leader, the members and their log indexes. Requires root or an admin.
      parameters: [{$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/ClusterStatus'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /cluster/digest:
    get:
      tags: [system]
      summary: Get a checksum of this node's copy of the catalogue, to compare with other nodes. Requires root or an admin.
      description: >-
        All nodes compute a digest at one log index, and their digests must be equal. If the computation takes longer than
        `--stream-timeout`, the response is 503 and names the log index. Send that index in `index` to get the digest later.
        A node has at most 16 digests pending, and responds to further requests with 503 too.
      parameters:
        - name: index
          in: query
          schema: {type: string}
          description: The log index of an earlier digest. Without it, the nodes compute a new digest.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200': {description: The result., content: {application/json: {schema: {type: object}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
components:
  schemas:
    ClusterStatus:
      type: object
      required: [node_id, role, members]
      properties:
        node_id: {type: string}
        cluster_id: {type: string, description: In hexadecimal. It is missing until the node is a member.}
        role: {type: string}
        term: {type: integer}
        commit_index: {type: integer}
        applied_index: {type: integer}
        version: {type: string}
        feature_level: {type: integer, description: 'The feature level of the cluster, which rises at the end of an upgrade.'}
        next_level: {type: integer, description: The feature level of this node's version. It is absent once the cluster has reached it.}
        leader: {type: [object, 'null']}
        members:
          type: array
          items:
            type: object
            properties:
              id: {type: string}
              name: {type: string}
              address: {type: string}
              http: {type: string}
              role: {type: string, enum: [voter, learner]}
              leader: {type: boolean, description: Whether this member is the leader.}
              version: {type: string, description: The version of the program.}
              feature_level: {type: integer, description: The highest feature level that the member's version supports.}
              waits: {type: string, description: 'Why a learner has no vote yet, or never gets one.'}
              last_contact_seconds: {type: number, description: The time since the member last responded to the leader.}
              lag: {type: integer, description: 'The number of log entries that the member has not applied yet, if the member responds.'}
              reachable: {type: boolean, description: 'Whether the leader reaches the member or, without a leader, whether this node does.'}
              fault: {type: string, description: 'What is wrong with the member, if it is not healthy.'}
              reads: {type: string, enum: [refused, fall_back], description: 'Set while the member refuses default reads because it cannot catch up with a leader, or lets them fall back under `--default-consistency fresh`.'}
              unreachable_since: {type: string, description: 'The time of the first call that the member has not responded to, such as Mon, 02 Jan 2006 15:04:05 UTC. It may have failed earlier, because followers do not call each other while they have a leader.'}
              unreachable_seconds: {type: number, description: The number of seconds since that time.}
              uptime_seconds: {type: number, description: 'The time since the member started. It is omitted, like the next six fields, if the member cannot be reached.'}
              disk_free_bytes: {type: integer, description: The free space of the file system with the member's data folder.}
              memory_bytes: {type: integer, description: The resident memory of the member's process. Only Linux reports it.}
              memory_limit_bytes: {type: integer, description: "The limit of the member's container or service, or the machine's memory if that is less or there is no limit."}
              log_sync_seconds: {type: number, description: 'The mean time that the member took to sync its log, over the 10 s up to its latest sync. While a slow sync runs, it is at least the age of that sync.'}
              https_certificate_expires: {type: string, description: 'The end of the certificate for clients, or of an authority in its chain that ends earlier, such as Mon, 02 Jan 2006 15:04:05 UTC. It is omitted without such a certificate, and is 1 January 1970 if the certificate cannot be used.'}
              cluster_certificate_expires: {type: string, description: The same for the certificate between nodes.}
              round_trip_seconds: {type: number, description: 'The time of a round trip from the leader to the member. It is omitted for the leader, and if the member cannot be reached.'}
              started_after_crash: {type: boolean, description: 'Whether the last run of the member ended in a crash or a kill. It is omitted if the member cannot be reached or runs with --no-log-journal.'}
        indexed_percent: {type: integer, description: 'An estimate of how far the indexes of a new feature level are built after an upgrade. It is omitted if they are complete.'}
        last_backup: {type: string, description: 'The start time of the latest complete backup that any member knows, whether scheduled or manual, such as Mon, 02 Jan 2006 15:04:05 UTC. It is omitted if there is none.'}
        membership: {type: string, description: 'Identifies the current members and their roles. Send it with a membership change, so that the change fails if another operator has made one in the meantime.'}
        writes:
          type: object
          properties:
            accepted: {type: boolean, description: Whether the cluster accepts writes.}
            cause: {type: string, enum: [no_leader, no_majority, disk_low, not_ready, no_member], description: Why writes are refused. The metric dapple_cluster_writes_refused has the same values.}
            reason: {type: string, description: 'The cause as a sentence for people, with the names of the nodes.'}
        voters:
          type: object
          properties:
            total: {type: integer}
            reachable: {type: integer}
            writing: {type: integer, description: 'The number of voters that can take part in writes: they are reachable, their logs keep up, and their disks have free space.'}
            needed: {type: integer, description: The number of voters that a write needs.}
            tolerates: {type: integer, description: The number of further voters that can be lost. It is negative if writes have stopped.}
            advice: {type: string, description: A suggestion for a better number of voters.}
        warnings:
          type: array
          description: 'Faults of members that have lasted for 30 s and need an operator. Unlike alarms, they do not affect which node leads. The list is omitted if no member has reported its measurements.'
          items:
            type: object
            properties:
              reason: {type: string, enum: [slow_disk, certificate_ends, failing_requests]}
              member: {type: string, description: The id of the member.}
              message: {type: string}
              since: {type: string, description: 'The start of the fault, such as Mon, 02 Jan 2006 15:04:05 UTC.'}
        ending_api_keys:
          type: object
          description: The API keys of active accounts that expire within 14 days. It is omitted if there are none.
          properties:
            count: {type: integer}
            first:
              type: array
              description: Up to five of the keys, the earliest end first.
              items:
                type: object
                properties:
                  account: {type: string}
                  name: {type: string}
                  expires_at: {type: string, description: 'A time such as Mon, 02 Jan 2006 15:04:05 UTC.'}
        alarms:
          type: array
          description: 'Faults of members that need an operator; the metric dapple_cluster_alarms counts them by reason.'
          items:
            type: object
            properties:
              reason: {type: string, enum: [replication_stalled, disk_low, state_differs, diverged, rolled_back, clock_differs, backup_failed, archive_behind, settings_differ]}
              member: {type: string}
              message: {type: string}
              since: {type: string, description: 'The start of the alarm, such as Mon, 02 Jan 2006 15:04:05 UTC.'}

paths:
  /changes:
    get:
      tags: [changes]
      summary: Stream the changes to the catalogue after a given revision or time, and then new changes as they happen.
      parameters:
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
        - name: since
          in: query
          schema: {type: string}
          description: >-
            The revision of the last event that you have seen, or 0 for all retained events. Or a time such as
            `2026-01-31T06:00:00Z`, for the events at or after it. Without it, you get only new events.
        - name: follow
          in: query
          schema: {type: string}
          description: If false, the response ends at the current state.
        - name: until
          in: query
          schema: {type: string}
          description: The revision of the last event to send. The response ends there, or at the current state if that comes first.
        - {name: scope, in: query, schema: {type: string}, description: Selects the scopes that begin with this text.}
        - {name: name, in: query, schema: {type: string}, description: 'Selects the DIDs with exactly this name, also as the child of an attachment.'}
        - {name: kind, in: query, schema: {type: string}, description: 'Kinds of events, separated by commas. `replica.added` is one kind, and `replica` is the whole group.'}
        - {name: rse_expression, in: query, schema: {type: string}, description: Selects the events at these RSEs.}
        - {name: heartbeat, in: query, schema: {type: string}, description: 'Time between heartbeats, from 1s to 5m.'}
        - {name: Last-Event-ID, in: header, schema: {type: string}, description: Replaces `since` when a reader of Server-Sent Events reconnects.}
      responses:
        '200':
          description: One event per line, or a stream of Server-Sent Events.
          content:
            application/x-json-stream: {schema: {$ref: '#/components/schemas/Change'}}
            text/event-stream: {schema: {type: string}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '409': {$ref: '#/components/responses/Conflict'}
        '410':
          description: The events after that revision or time have been trimmed from the feed, or the revision is not of this cluster.
          headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
          content: {application/octet-stream: {schema: {$ref: '#/components/schemas/ChangesGone'}}}
        '503': {$ref: '#/components/responses/Busy'}
components:
  schemas:
    ChangesGone:
      type: object
      required: [ExceptionClass, ExceptionMessage, oldest, index]
      properties:
        ExceptionClass: {type: string}
        ExceptionMessage: {type: string}
        oldest: {type: integer, description: The oldest revision from which you can resume.}
        index: {type: integer, description: The log index of the oldest event that is kept.}
      additionalProperties: false
    Change:
      type: object
      description: An event. Fields that do not apply to its kind are omitted.
      required: [revision, index, time, kind]
      properties:
        revision: {type: integer, description: 'The position of the event in the feed. To resume after the event, send this value as `since`.'}
        index: {type: integer, description: Index of the log entry.}
        time: {type: string, description: 'Log time in UTC, RFC 3339 with microseconds.'}
        kind: {type: string, description: 'The kind of event, such as `replica.added` or `heartbeat`.'}
        scope: {type: string}
        name: {type: string}
        rse: {type: string}
        old: {type: string, description: The state before the change.}
        new: {type: string, description: The state after the change.}
        account: {type: string, description: The account that made the change. It is omitted if the cluster itself made the change.}
        type: {type: string}
        child_scope: {type: string}
        child_name: {type: string}
        owner: {type: string}
        bytes: {type: integer}
        adler32: {type: string}
        md5: {type: string}
        sha256: {type: string}
        monotonic: {type: boolean}
        path: {type: string}
        tombstone: {type: string}
        key: {type: string}
        value: {type: [string, number, boolean, object, array, 'null'], description: 'The new value, or null if the key was removed.'}
        reason: {type: string}
        cause: {type: string, description: 'Why a record was deleted, such as `request` or `mover`.'}
        created_at: {type: string, description: The creation time of a deleted file.}
        meta: {type: object, description: The metadata of a deleted file.}
        doubted: {type: boolean, description: 'The deleted replica was suspect, changed or not vouched for.'}
        emptied: {type: boolean, description: 'The closed dataset has lost its last file, and expires.'}
        incomplete: {type: boolean, description: 'The event lacks its `path` or `meta`, because the write was too large.'}
      additionalProperties: false

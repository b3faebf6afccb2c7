# Definitions that all routes share. Each route is described in the file beside its handler, rses.yaml beside rses.go. A test compares
# the merged document with the routes that are served, and the recorded responses with its schemas.
openapi: 3.1.0
info:
  title: Dapple
  version: '1'
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    Rucio's REST API for a replicated catalogue of file replicas, and the routes that Dapple adds.

    To try a request, log in first with `GET /auth/userpass`. This page then sends the token for you. Requests change the real catalogue.
    The examples for replicas, DIDs and rules use the data of `dapple dev --demo`.

    - Every path works with and without a trailing slash, and with several leading slashes.
    - A list of type `application/x-json-stream` has one JSON value per line, and its schema describes one line. If a list fails
      midway, the node drops the connection.
    - Responses have the headers `X-Dapple-Node` and `X-Dapple-Index`. `X-Dapple-Leader-Contact` has the seconds since the node last
      heard from a leader, and `X-Dapple-Consistency` has the level of a read.
    - A read sees every acknowledged write, or gets 503. With `consistency=local`, it gets the node's own data, which may be old.
      Logins, and reads at a node with `--default-consistency fresh`, can fall back to that data, with the header `X-Dapple-Fallback: true`.
    - An unknown query parameter, or an unknown key at the top of a body, gets 400 unless its name begins with `_`.
    - A response lists the ignored query parameters and keys of the body in the header `X-Dapple-Ignored-Parameters`.
    - If the bound of a range only looks like a time, the header `X-Dapple-Warning` says so.
    - A write that cannot honour `if_version`, `If-Match`, a `keep_copies` above 0 or a true `dry_run` gets 400. So does one that misspells them, as in `dryRun`.
    - An error's body is always JSON. As in Rucio, its type is `application/octet-stream`, unless `Accept` prefers `application/json`.
    - An unknown path returns 404 `NotFound`. A path of Rucio that Dapple does not serve returns 404 `UnsupportedOperation`.
      A method that the path does not support returns 405 `UnsupportedOperation`.
tags:
  - {name: auth, description: Log in and get a token}
  - {name: replicas, description: Where the copies of files are}
  - {name: dids, description: 'Files, datasets, containers and their metadata'}
  - {name: rules, description: 'How many copies to keep, and where'}
  - {name: rses, description: Storage elements and their protocols}
security: [{token: []}, {bearer: []}]
paths:
  /openapi.json:
    get:
      tags: [system]
      summary: Get the OpenAPI document that describes this API.
      responses:
        '200': {description: The result., content: {application/json: {schema: {type: object}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
  /docs:
    get:
      tags: [system]
      summary: Show the OpenAPI document as an interactive page.
      responses:
        '200': {description: A page., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
  /docs/{file}:
    get:
      tags: [system]
      summary: Get a script or style sheet of the page at `/docs`.
      parameters: [{name: file, in: path, required: true, schema: {type: string}, example: page.js}]
      responses:
        '200': {description: The file., content: {text/javascript: {schema: {type: string}}, text/css: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '404': {$ref: '#/components/responses/NotFound'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
components:
  securitySchemes:
    token: {type: apiKey, in: header, name: X-Rucio-Auth-Token}
    bearer:
      type: http
      scheme: bearer
      description: An API key, or a token of this cluster or of an OpenID Connect issuer.
  parameters:
    Consistency:
      name: consistency
      in: query
      schema: {type: string, enum: [local, session, bounded, linearizable]}
      description: How fresh the data of the read must be. By default, a read is `linearizable`, and gets 503 if the node cannot
        catch up with a leader. `local` needs no leader, and can return old data.
    ConsistencyHeader:
      name: X-Dapple-Consistency
      in: header
      schema: {type: string, enum: [local, session, bounded, linearizable]}
      description: The same as `consistency`. If you send both, they must be equal.
    MaxStale:
      name: max_stale
      in: query
      schema: {type: string}
      description: For `bounded` reads, the maximum time since this node last heard from a leader. Give a duration such as `500ms`, or a number of
        seconds.
    MaxStaleHeader:
      name: X-Dapple-Max-Stale
      in: header
      schema: {type: string}
      description: The same as `max_stale`. If you send both, they must be equal.
    MinIndex:
      name: X-Dapple-Min-Index
      in: header
      schema: {type: integer, minimum: 0}
      description: A log index that the node must have applied before it responds. A `local` read ignores it.
    PageSize:
      name: page_size
      in: query
      schema: {type: string}
      description: The number of lines per page, from 1 to 10000. `X-Dapple-Next` has the cursor of the next page, and is absent on the last page. A
        response to GET also has `Link` with rel="next".
    Limit:
      name: limit
      in: query
      schema: {type: string}
      description: The same as `page_size`.
    After:
      name: after
      in: query
      schema: {type: string}
      description: The cursor from the previous page. Send it with the same request and the same filters, to any node.
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      schema: {type: string, minLength: 1, maxLength: 255}
      description: A unique name for this write, so that you can retry it safely. If your account repeats the request with the same key
        within `--idempotency-window`, nothing changes again. You get the first response, with the header `X-Dapple-Repeated`.
        A different request with the same key gets 422.
  responses:
    SeveralAccounts:
      description: The identity has several accounts and no default account, and the request names none. The response has no token, and lists the accounts
        in the body and in `X-Rucio-Auth-Accounts`. Any read with the token of an OpenID Connect issuer can get this response. A write gets 401
        instead.
      headers: {X-Rucio-Auth-Accounts: {schema: {type: string}, description: 'The accounts, separated by commas.'}}
      content: {application/octet-stream: {schema: {type: array, items: {type: string}}}}
    Preflight:
      description: The headers `Access-Control-*` say what a page from another origin may send.
      content: {text/html: {schema: {type: string}}}
    BadRequest:
      description: The request is malformed. The exception class says how.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Unauthorized:
      description: The token is missing, unknown, expired or revoked (`CannotAuthenticate`), or the account lacks permission (`AccessDenied`).
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    NotFound:
      description: An item in the request does not exist.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    NotAcceptable:
      description: The route cannot produce any type that `Accept` allows.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Conflict:
      description: The item already exists, or conflicts with the catalogue.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Locked:
      description: A rule locks a replica. The message names the rule.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    PreconditionFailed:
      description: A file is already registered with another size or checksum.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    OtherVersions:
      description: A replica has another version than the request names. Nothing was changed.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/VersionMismatch'}}}
    TooLarge:
      description: The request has too many bytes or items.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Unprocessable:
      description: A value is not allowed here, or the `Idempotency-Key` was used for another request.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Unsupported:
      description: The operation is not supported (`UnsupportedOperation`), or the server has failed.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Busy:
      description: Nothing was changed. Try again later.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    TooMuch:
      description: Nothing was changed, because this client was refused too often, for example for wrong passwords. Try again after `Retry-After`.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}, Retry-After: {schema: {type: integer}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    OutcomeUnknown:
      description: The write may or may not take effect.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    NoSpace:
      description: Nothing was changed, because the disks of the cluster are nearly full. Reads and deletions still work.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}, Retry-After: {schema: {type: integer}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    Error:
      type: object
      required: [ExceptionClass, ExceptionMessage]
      properties:
        ExceptionClass: {type: string, description: The name of Rucio's exception class. Programs should match on this field.}
        ExceptionMessage: {type: string, description: 'An explanation for people, which can change.'}
      additionalProperties: false
    VersionMismatch:
      type: object
      required: [ExceptionClass, ExceptionMessage, count, items]
      properties:
        ExceptionClass: {type: string}
        ExceptionMessage: {type: string}
        count: {type: integer, description: The number of replicas whose version did not match.}
        items:
          type: array
          description: The first 1000 replicas whose version did not match.
          items:
            type: object
            required: [scope, name, if_version, version]
            properties:
              scope: {type: string}
              name: {type: string}
              if_version: {type: integer}
              version: {type: [integer, 'null'], description: 'The current version, or null if the replica does not exist.'}
            additionalProperties: false
      additionalProperties: false
    DIDName:
      type: object
      description: The name of a DID.
      required: [scope, name]
      properties: {scope: {type: string}, name: {type: string}, type: {$ref: '#/components/schemas/TypeHint'}}
      additionalProperties: false
    TypeHint: {type: string, pattern: '^(FILE|DATASET|CONTAINER|F)$', example: FILE, description: It has no effect.}
    Adler32: {type: string, pattern: '^[a-fA-F0-9]{8}$', example: 0cc737eb}
    MD5: {type: string, pattern: '^[a-fA-F0-9]{32}$', example: d41d8cd98f00b204e9800998ecf8427e}
    SHA256:
      type: string
      pattern: '^[a-fA-F0-9]{64}$'
      description: A checksum that Rucio lacks. It may be the file's only one. It is not the metadata key `sha256`.
      example: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
    StateName:
      type: string
      description: A state of a replica, by name or letter.
      pattern: '^(AVAILABLE|UNAVAILABLE|COPYING|BEING_DELETED|BAD|TEMPORARY_UNAVAILABLE|[AUCBDT])$'
      example: AVAILABLE
    DIDNames:
      type: object
      required: [dids]
      properties: {dids: {type: array, items: {$ref: '#/components/schemas/DIDName'}}}
    BadReplica:
      type: object
      required: [scope, name, rse, rse_id, state, created_at, updated_at]
      properties:
        scope: {type: string}
        name: {type: string}
        rse: {type: string}
        rse_id: {type: string}
        state: {type: string}
        created_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        updated_at: {type: string, description: 'A time such as `Sat, 01 Jan 2026 10:00:00 UTC`.'}
      additionalProperties: false
    ScopeDID:
      type: object
      required: [scope, name, type]
      properties:
        scope: {type: string}
        name: {type: string}
        type: {type: string}
        parent: {type: [string, number, boolean, object, array, 'null']}
        level: {type: integer}
        bytes: {type: [integer, 'null'], description: A size in bytes., minimum: 0}
    Value:
      type: object
      required: [value]
      properties:
        value:
          type: [string, number, boolean, object, array, 'null']
          description: Any JSON for your own keys. A built-in key needs a value of its type.
        recursive: {type: [boolean, 'null'], description: Also sets the key for the children.}
        deliberate: {type: [boolean, 'null'], description: 'States that the new `lifetime` of a DID is a deliberate deletion.'}
    Priorities:
      type: object
      propertyNames: {enum: [read, write, delete, third_party_copy_read, third_party_copy_write]}
      additionalProperties: {type: [integer, 'null'], minimum: 0, maximum: 2147483647}
      description: The priorities by operation. 1 is tried first, and null and 0 disable the operation. If a protocol has no priority above 0, 0 is tried
        first.
    Protocol:
      type: object
      required: [scheme, hostname, port, prefix, impl, domains, extended_attributes]
      properties:
        scheme: {type: string}
        hostname: {type: string}
        port: {type: integer}
        prefix: {type: [string, 'null']}
        impl: {type: string}
        domains: {type: object, additionalProperties: {$ref: '#/components/schemas/Priorities'}}
        extended_attributes: {type: [string, number, boolean, object, array, 'null']}
      additionalProperties: false
    RSE:
      type: object
      required: [id, rse, rse_type, deterministic, volatile, protocols]
      properties:
        id: {type: string}
        rse: {type: string}
        rse_type: {type: string}
        deterministic: {type: boolean}
        volatile: {type: boolean}
        staging_area: {type: boolean}
        availability: {type: integer}
        availability_read: {type: boolean}
        availability_write: {type: boolean}
        availability_delete: {type: boolean}
        missing_space:
          type: integer
          minimum: -1
          description: The number of bytes by which the RSE's free space falls short of its `MinFreeSpace`, or -1 if the free space is unknown. Only RSEs with
            that limit have this field. A confined account does not get it.
        credentials: {type: [string, number, boolean, object, array, 'null']}
        domain: {type: array, items: {type: string}}
        lfn2pfn_algorithm: {type: string}
        protocols: {type: array, items: {$ref: '#/components/schemas/Protocol'}}
        qos_class: {type: [string, 'null']}
        sign_url: {type: [string, number, boolean, object, array, 'null']}
        verify_checksum: {type: [string, number, boolean, object, array, 'null']}
      additionalProperties: false

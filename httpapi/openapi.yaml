# What the descriptions of routes share. Each route is described in the file beside its handler, rses.yaml beside rses.go. A test compares
# the whole with the routes that are served, and the answers of the recordings with its schemas.
openapi: 3.1.0
info:
  title: Dapple
  version: '1'
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: |
    Rucio's REST API for a replicated catalogue of file replicas, and the routes that Dapple adds.

    To try a request, log in first with `GET /auth/userpass`. This page then sends the token for you. Requests change the real catalogue.

    - Every path works with and without a trailing slash.
    - A list of type `application/x-json-stream` has one JSON value per line, and its schema describes one line. If a list fails
      midway, the node drops the connection.
    - Responses have the headers `X-Dapple-Node` and `X-Dapple-Index`. `X-Dapple-Leader-Contact` has the seconds since the node last
      heard from a leader, and `X-Dapple-Consistency` has the level of a read.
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
      summary: This document.
      responses:
        '200': {description: The answer., content: {application/json: {schema: {type: object}}}}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
  /docs:
    get:
      tags: [system]
      summary: This document as an interactive page.
      responses:
        '200': {description: A page., content: {text/html: {schema: {type: string}}}}
        '503': {$ref: '#/components/responses/Busy'}
      security: []
  /docs/{file}:
    get:
      tags: [system]
      summary: A script or style sheet of that page.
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
      description: A token of an OpenID Connect issuer, or one of the cluster.
  parameters:
    Consistency:
      name: consistency
      in: query
      schema: {type: string, enum: [local, session, bounded, linearizable]}
      description: How fresh the state must be that is read. Without it, session where the request brings a session, else local.
    ConsistencyHeader:
      name: X-Dapple-Consistency
      in: header
      schema: {type: string, enum: [local, session, bounded, linearizable]}
      description: The same as `consistency`; both must not differ.
    MaxStale:
      name: max_stale
      in: query
      schema: {type: string}
      description: For bounded, how long ago this node may have heard from a leader; `500ms`, or a number of seconds.
    MaxStaleHeader:
      name: X-Dapple-Max-Stale
      in: header
      schema: {type: string}
      description: The same as `max_stale`; both must not differ.
    MinIndex:
      name: X-Dapple-Min-Index
      in: header
      schema: {type: integer, minimum: 0}
      description: An index of the log that the state must have reached, but for local.
    PageSize:
      name: page_size
      in: query
      schema: {type: string}
      description: The number of lines of a page, 1 to 10000. `X-Dapple-Next` has the cursor of the next page, and is absent on the last one; an
        answer to GET has `Link` with rel="next" too.
    Limit:
      name: limit
      in: query
      schema: {type: string}
      description: As `page_size`.
    After:
      name: after
      in: query
      schema: {type: string}
      description: The cursor of the page before. It belongs to the same request with the same filters; any node takes it.
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      schema: {type: string, minLength: 1, maxLength: 255}
      description: A unique name for this write, so that you can retry it safely. If your account repeats the request with the same key
        within `--idempotency-window`, nothing changes again. You get the first response, with the header `X-Dapple-Repeated`.
        A different request with the same key gets 422.
  responses:
    SeveralAccounts:
      description: The identity has several accounts, none of them as its default, and the request names none. No token is given; the accounts
        are in the body and in `X-Rucio-Auth-Accounts`. Every read with a token of OpenID Connect may be answered so; a write is 401.
      headers: {X-Rucio-Auth-Accounts: {schema: {type: string}, description: 'The accounts, separated by commas.'}}
      content: {application/octet-stream: {schema: {type: array, items: {type: string}}}}
    Preflight:
      description: What a page of another origin may send, in `Access-Control-*`.
      content: {text/html: {schema: {type: string}}}
    BadRequest:
      description: The request is malformed; the class says how.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Unauthorized:
      description: '`CannotAuthenticate`: no token, or one that is unknown, expired or revoked, or `AccessDenied`: the account may not do that.'
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    NotFound:
      description: Something that the request names is not there.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    NotAcceptable:
      description: No type that the client accepts.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Conflict:
      description: It is there already, or does not fit what is.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Locked:
      description: A rule protects a replica; the message names it.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    PreconditionFailed:
      description: A file that is known with another size or checksum.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    OtherVersions:
      description: Replicas have other versions than those that the request names; nothing was done.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/VersionMismatch'}}}
    TooLarge:
      description: Too many bytes or items.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Unprocessable:
      description: A value that is not allowed here, or an `Idempotency-Key` that was used for another request.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Unsupported:
      description: '`UnsupportedOperation`, or a fault of the server.'
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    Busy:
      description: Nothing was done; try again later.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    TooMuch:
      description: Nothing was done, because this client was refused too often, for example for wrong passwords. Try again after `Retry-After`.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}, Retry-After: {schema: {type: integer}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    OutcomeUnknown:
      description: The write may or may not take effect.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
    NoSpace:
      description: Nothing was done, because disks of the cluster are nearly full. Deletes and reads go on.
      headers: {ExceptionClass: {schema: {type: string}}, ExceptionMessage: {schema: {type: string}}, Retry-After: {schema: {type: integer}}}
      content: {application/octet-stream: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    Error:
      type: object
      required: [ExceptionClass, ExceptionMessage]
      properties:
        ExceptionClass: {type: string, description: What a client makes its exception of.}
        ExceptionMessage: {type: string, description: 'What is wrong with which item, for people.'}
      additionalProperties: false
    VersionMismatch:
      type: object
      required: [ExceptionClass, ExceptionMessage, count, items]
      properties:
        ExceptionClass: {type: string}
        ExceptionMessage: {type: string}
        count: {type: integer, description: How many replicas have other versions.}
        items:
          type: array
          description: The first 1000 of them.
          items:
            type: object
            required: [scope, name, if_version, version]
            properties:
              scope: {type: string}
              name: {type: string}
              if_version: {type: integer}
              version: {type: [integer, 'null'], description: null where there is no such replica.}
            additionalProperties: false
      additionalProperties: false
    DIDName:
      type: object
      description: The name of a DID.
      required: [scope, name]
      properties: {scope: {type: string}, name: {type: string}}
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
        created_at: {type: string, description: 'A time, `Sat, 01 Jan 2026 10:00:00 UTC`.'}
        updated_at: {type: string, description: 'A time, `Sat, 01 Jan 2026 10:00:00 UTC`.'}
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
          description: A text, number or boolean.
    Priorities:
      type: object
      additionalProperties: {type: [integer, 'null']}
      description: 'Priorities by operation: 1 is tried first, null and 0 are off; in a protocol without a priority above 0, 0 is the first.'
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
          description: Bytes that the RSE lacks of its `MinFreeSpace`, or -1 if its free space is unknown. Only RSEs with that limit have it.
        credentials: {type: [string, number, boolean, object, array, 'null']}
        domain: {type: array, items: {type: string}}
        lfn2pfn_algorithm: {type: string}
        protocols: {type: array, items: {$ref: '#/components/schemas/Protocol'}}
        qos_class: {type: [string, 'null']}
        sign_url: {type: [string, number, boolean, object, array, 'null']}
        verify_checksum: {type: [string, number, boolean, object, array, 'null']}
      additionalProperties: false

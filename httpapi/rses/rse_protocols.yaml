paths:
  /rses/{rse}/protocols:
    get:
      tags: [rses]
      summary: List the protocols of an RSE.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: protocol_domain, in: query, schema: {type: string}}
        - {name: operation, in: query, schema: {type: string}}
        - {name: default, in: query, schema: {type: string}}
        - {name: scheme, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content:
            application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Protocol'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /rses/{rse}/protocols/{scheme}:
    get:
      tags: [rses]
      summary: Get an RSE with its protocols.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
        - {name: protocol_domain, in: query, schema: {type: string}}
        - {name: operation, in: query, schema: {type: string}}
        - {name: default, in: query, schema: {type: string}}
        - {name: scheme, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content: {application/json: {schema: {$ref: '#/components/schemas/RSE'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [rses]
      summary: Add a protocol to an RSE.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NewProtocol'}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    put:
      tags: [rses]
      summary: Change a protocol of an RSE.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ProtocolChange'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      tags: [rses]
      summary: Delete protocols of an RSE.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /rses/{rse}/protocols/{scheme}/{hostname}:
    put:
      tags: [rses]
      summary: Change a protocol of an RSE.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
        - {name: hostname, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ProtocolChange'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      tags: [rses]
      summary: Delete protocols of an RSE.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
        - {name: hostname, in: path, required: true, schema: {type: string}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /rses/{rse}/protocols/{scheme}/{hostname}/{port}:
    put:
      tags: [rses]
      summary: Change a protocol of an RSE.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
        - {name: hostname, in: path, required: true, schema: {type: string}}
        - {name: port, in: path, required: true, schema: {type: string}}
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/ProtocolChange'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
    delete:
      tags: [rses]
      summary: Delete protocols of an RSE.
      parameters:
        - {$ref: '#/components/parameters/IdempotencyKey'}
        - {name: rse, in: path, required: true, schema: {type: string}}
        - {name: scheme, in: path, required: true, schema: {type: string}}
        - {name: hostname, in: path, required: true, schema: {type: string}}
        - {name: port, in: path, required: true, schema: {type: string}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /rses/{rse}/lfns2pfns:
    get:
      tags: [rses]
      summary: Get the PFNs that files have at an RSE.
      description: >-
        If a non-deterministic RSE lacks one of the files, the whole request gets 404 `ReplicaNotFound`.
      parameters:
        - {name: rse, in: path, required: true, schema: {type: string}}
        - name: lfn
          in: query
          schema: {type: string}
          description: A file as `scope:name`. Repeat the parameter for several files.
        - {name: scheme, in: query, schema: {type: string}}
        - {name: domain, in: query, schema: {type: string}, description: wan or lan.}
        - {name: operation, in: query, schema: {type: string}, description: 'read, write, delete, third_party_copy_read or third_party_copy_write.'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The result.
          content:
            application/json: {schema: {type: object, additionalProperties: {type: string}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '500': {$ref: '#/components/responses/Unsupported'}
components:
  schemas:
    NewProtocol:
      type: object
      required: [impl]
      description: Lookups show no PFNs of a protocol that has no priority for `read` in `domains`.
      properties: &protocol
        hostname: {type: string}
        port: {type: [integer, string], minimum: 0, maximum: 65535, pattern: '^[0-9]{1,5}$'}
        prefix: {type: [string, 'null']}
        impl: {type: string, minLength: 1}
        domains: {type: object, propertyNames: {enum: [lan, wan]}, additionalProperties: {$ref: '#/components/schemas/Priorities'}}
        extended_attributes: {type: [string, number, boolean, object, array, 'null']}
    ProtocolChange: {type: object, properties: *protocol}

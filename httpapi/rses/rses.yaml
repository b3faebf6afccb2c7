paths:
  /rses:
    get:
      tags: [rses]
      summary: List all RSEs, or those that match an expression.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {name: expression, in: query, schema: {type: string}, description: An RSE expression.}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/ListedRSE'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /rses/{rse}:
    get:
      tags: [rses]
      summary: Get an RSE with its protocols.
      parameters: [{name: rse, in: path, required: true, schema: {type: string}},
        {$ref: '#/components/parameters/Consistency'}, {$ref: '#/components/parameters/ConsistencyHeader'},
        {$ref: '#/components/parameters/MaxStale'}, {$ref: '#/components/parameters/MaxStaleHeader'}, {$ref: '#/components/parameters/MinIndex'}]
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
      summary: Add an RSE.
      description: >-
        The path algorithm `lfn2pfn_algorithm` is stored as an attribute of the RSE.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: rse, in: path, required: true, schema: {type: string}}]
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/RSESettings'}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}
        '422': {$ref: '#/components/responses/Unprocessable'}
    put:
      tags: [rses]
      summary: Change an RSE.
      description: >-
        An RSE that holds files cannot switch between deterministic and non-deterministic.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: rse, in: path, required: true, schema: {type: string}}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/RSEChange'}}}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '422': {$ref: '#/components/responses/Unprocessable'}
    delete:
      tags: [rses]
      summary: Delete an RSE.
      description: >-
        The RSE must have no replicas, and its trash no last copies. Emptied entries do not count. The catalogue forgets the trash, and the stored files stay.
        If the trash has more than 10,000 entries, the oldest 10,000 must be emptied. The request then forgets only those, and fails, so repeat it with a new idempotency key.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}, {name: rse, in: path, required: true, schema: {type: string}}]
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
components:
  schemas:
    RSEChange:
      type: object
      properties:
        <<: &properties
          rse_type: {type: [string, 'null'], enum: [DISK, TAPE, null]}
          deterministic: &flag {type: [boolean, 'null']}
          volatile: *flag
          staging_area: *flag
          availability_read: *flag
          availability_write: *flag
          availability_delete: *flag
          availability: {type: [integer, 'null'], minimum: 0, maximum: 7, description: 'The sum of 4 for reads, 2 for writes and 1 for deletions.'}
          city: &text {type: [string, 'null']}
          region_code: *text
          country_name: *text
          continent: *text
          time_zone: *text
          qos_class: *text
          latitude: {type: [number, 'null']}
          longitude: {type: [number, 'null']}
        name: {type: [string, 'null'], description: A new name for the RSE., example: NEW_NAME}
      additionalProperties: false
    RSESettings:
      type: object
      properties:
        <<: *properties
        ISP: *text
        ASN: *text
        lfn2pfn_algorithm: {type: [string, 'null'], description: 'hash, identity, default or the name of one of the cluster''s path algorithms.'}
    ListedRSE:
      type: object
      required: [rse]
      properties:
        rse: {type: string}
        missing_space: {type: integer, minimum: -1, description: As in the response for one RSE.}
        away: {type: boolean, description: Present if the storage lacks the RSE's marker file.}

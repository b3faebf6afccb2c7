paths:
  /requests/transfer_limits:
    get:
      tags: [rules]
      summary: List the limits on concurrent copies, at RSEs and between pairs of RSEs.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200': {description: One limit per line., content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/TransferLimit'}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    put:
      tags: [rules]
      summary: Add a limit on concurrent copies, or change the existing limit that has the same RSE expressions, activity and direction.
      description: The limit applies separately to each RSE of the expression. With `source_rse_expression`, it applies to each link, which is a pair of
        source and destination. A copy starts only if all its limits allow it. Running copies continue.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              allOf:
                - {$ref: '#/components/schemas/NamedTransferLimit'}
                - type: object
                  required: [max_transfers]
                  properties:
                    max_transfers:
                      type: [integer, 'null']
                      minimum: -1
                      description: The maximum number of concurrent copies, or -1 for unlimited. With null, an existing limit keeps its number. A new limit then allows
                        any number of copies if it has `bytes_per_second`, and otherwise none.
                    bytes_per_second:
                      type: [integer, 'null']
                      minimum: 0
                      description: The maximum average speed in bytes per second, or 0 for unlimited.
                    strategy: {type: [string, 'null'], enum: [fifo, null]}
      responses:
        '201': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
    delete:
      tags: [rules]
      summary: Delete a limit on concurrent copies, if the limit exists.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content: {application/json: {schema: {$ref: '#/components/schemas/NamedTransferLimit'}}}
      responses:
        '200': {description: The request succeeded., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '500': {$ref: '#/components/responses/Unsupported'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
components:
  schemas:
    NamedTransferLimit:
      type: object
      required: [rse_expression]
      properties:
        rse_expression: {type: string, maxLength: 255}
        activity: {type: [string, 'null'], description: 'Without an activity, the limit applies to the copies of all activities together.'}
        direction:
          type: string
          enum: [SOURCE, DESTINATION, S, D]
          default: DESTINATION
          description: Whether the limit is for copies from the RSEs or to them.
        source_rse_expression:
          type: [string, 'null']
          maxLength: 255
          description: Selects the source RSEs, to limit each link separately. Such a limit has the direction DESTINATION.
    TransferLimit:
      type: object
      required: [id, rse_expression, activity, direction, max_transfers, bytes_per_second, transfers, waitings]
      additionalProperties: true
      properties:
        id: {type: string}
        rse_expression: {type: string}
        activity: {type: string, description: '`all_activities` stands for all activities together.'}
        direction: {type: string, enum: [SOURCE, DESTINATION]}
        source_rse_expression: {type: string, description: Present only in the limits of links.}
        max_transfers: {type: [integer, 'null'], description: 'The maximum number of concurrent copies at each RSE or on each link, or null for unlimited.'}
        bytes_per_second: {type: integer, description: 'The maximum average speed, or 0 for unlimited.'}
        transfers: {type: integer, description: The number of running copies at all these RSEs or links.}
        waitings: {type: integer, description: 'The number of waiting copies. It is 0 for sources and links, because the source is chosen only when a copy begins.'}
        created_at: {type: string}
        updated_at: {type: string}

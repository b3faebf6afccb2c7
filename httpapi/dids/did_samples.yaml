paths:
  /dids/sample:
    post:
      tags: [dids]
      summary: Create a dataset with a random sample of the files of a DID.
      parameters: [{$ref: '#/components/parameters/IdempotencyKey'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [input_scope, input_name, output_scope, output_name, nbfiles]
              properties:
                input_scope: {type: string}
                input_name: {type: string}
                output_scope: {type: string}
                output_name: {type: string}
                nbfiles: {type: [integer, string], minimum: 0, pattern: '^[0-9]+$', description: The maximum number of files in the new dataset.}
      responses:
        '201': {description: Created., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '422': {$ref: '#/components/responses/Unprocessable'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
        '507': {$ref: '#/components/responses/NoSpace'}

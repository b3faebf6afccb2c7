paths:
  /config:
    get:
      tags: [system]
      summary: Get the configuration in Rucio's format, by section and option. Requires an admin.
      description: The section `policy` has cluster settings under Rucio's names. Apart from two options that affect replica lists,
        Dapple only stores the others.
      parameters: &fresh
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: The sections.
          content: {application/json: {schema: {type: object, additionalProperties: {type: object, additionalProperties: true}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    post:
      tags: [system]
      summary: Set options of the configuration. Requires an admin.
      description: Each option of the section `policy` is a cluster setting. It requires root, and must be the only option in the body. Apart from two
        options that affect replica lists, Dapple only stores and returns the others. It stores up to 500 options, with up to 4,096 bytes each.
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object, additionalProperties: {type: object, additionalProperties: true}}
      responses:
        '201': {description: The configuration was changed., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /config/{section}:
    get:
      tags: [system]
      summary: Get one section of the configuration. Requires an admin.
      parameters:
        - {name: section, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200': {description: The options., content: {application/json: {schema: {type: object, additionalProperties: true}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    delete:
      tags: [system]
      summary: Remove a section of the configuration. Requires an admin.
      parameters:
        - {name: section, in: path, required: true, schema: {type: string}}
      responses:
        '200': {description: Removed., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /config/{section}/{option}:
    get:
      tags: [system]
      summary: Get one option of the configuration. Requires an admin.
      parameters:
        - {name: section, in: path, required: true, schema: {type: string}}
        - {name: option, in: path, required: true, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200': {description: The value., content: {application/json: {schema: {}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
    delete:
      tags: [system]
      summary: Remove an option of the configuration, or reset a setting to its default. Requires an admin.
      parameters:
        - {name: section, in: path, required: true, schema: {type: string}}
        - {name: option, in: path, required: true, schema: {type: string}}
      responses:
        '200': {description: Removed., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}
  /config/{section}/{option}/{value}:
    put:
      tags: [system]
      summary: Set an option of the configuration with the value in the path, as older clients do. Requires an admin.
      parameters:
        - {name: section, in: path, required: true, schema: {type: string}}
        - {name: option, in: path, required: true, schema: {type: string}}
        - {name: value, in: path, required: true, schema: {type: string}}
      responses:
        '201': {description: The configuration was changed., content: {text/html: {schema: {type: string}}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}

paths:
  /dids/new:
    get:
      tags: [dids]
      summary: Always returns 404. Rucio lists the latest DIDs at this route, but Dapple does not.
      description: The error is `UnsupportedOperation`. With a trailing slash, `/dids/new/` lists the DIDs of the scope `new`.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - {$ref: '#/components/parameters/Limit'}
        - name: keys.mixed
          in: query
          schema: {type: string}
          description: 'true: conditions may combine built-in keys, such as project, with your own keys. Without it, such a search gets 400, because Rucio refuses it.'
        - {name: name, in: query, schema: {type: string}}
        - {name: recursive, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value a line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/ScopeDID'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
  /dids/{scope}/dids/search:
    get:
      tags: [dids]
      summary: Search the DIDs of a scope.
      parameters:
        - {$ref: '#/components/parameters/PageSize'}
        - {$ref: '#/components/parameters/After'}
        - name: page_time
          in: query
          schema: {type: string}
          description: 'How long to search for the lines of a page, such as 200ms. Then it ends with what was found, which may be nothing, and with the cursor of the next one.'
        - {name: scope, in: path, required: true, schema: {type: string}}
        - {name: scope, in: query, schema: {type: string}, description: The scope once more; another one finds nothing.}
        - name: type
          in: query
          schema: {type: string}
          description: all, collection, dataset, container or file; without it collection, or all where a condition is on a key of the client's own.
        - name: long
          in: query
          schema: {type: string}
          description: 'true: objects with scope, name, type, bytes and length. `current`: also when they were made and last read, with what open datasets hold now.'
        - {name: recursive, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: string}, description: 'The largest number of DIDs, over all pages.'}
        - {name: offset, in: query, schema: {type: string}, description: How many DIDs that are found first are left out.}
        - name: filters
          in: query
          schema: {type: string}
          description: A list of objects, any of which must fit, in the notation of Python or JSON. None or null finds DIDs without a value. The other conditions of the query must hold too.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value a line.
          content: {application/x-json-stream: {schema: {$ref: '#/components/schemas/ListedDID'}}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '404': {$ref: '#/components/responses/NotFound'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
        '409': {$ref: '#/components/responses/Conflict'}
components:
  schemas:
    ListedDID:
      type: [string, number, boolean, object, array, 'null']
      description: A name, or with `long` an object with scope, name, did_type, bytes and length, and if that is `current` accessed_at and created_at.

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
          description: 'If true, conditions may combine built-in keys, such as project, with your own keys. Without it, such a search gets 400, because Rucio refuses it.'
        - {name: name, in: query, schema: {type: string}}
        - {name: recursive, in: query, schema: {type: string}}
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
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
          description: 'The time limit for one page, such as 200ms. At the limit, the node returns the DIDs found so far and the cursor of the next page. The page can be empty.'
        - {name: scope, in: path, required: true, schema: {type: string}}
        - {name: scope, in: query, schema: {type: string}, description: A scope that differs from the scope in the path matches no DIDs.}
        - name: type
          in: query
          schema: {type: string}
          description: One of `all`, `collection`, `dataset`, `container` or `file`. The default is `collection`, or `all` if a condition uses a custom metadata key.
        - name: long
          in: query
          schema: {type: string}
          description: 'If true, returns objects with scope, name, did_type, bytes and length. `current` also adds created_at and accessed_at, and reports the current size of open datasets.'
        - {name: recursive, in: query, schema: {type: string}}
        - {name: name, in: query, schema: {type: string}}
        - {name: limit, in: query, schema: {type: string}, description: 'The maximum number of DIDs, across all pages.'}
        - {name: offset, in: query, schema: {type: string}, description: The number of matching DIDs to skip.}
        - name: filters
          in: query
          schema: {type: string}
          description: A list of filter objects in Python or JSON syntax. A DID must match at least one object, and all other conditions of the query whose keys that object lacks. None or null matches DIDs without a value. A metadata value in quotation marks matches exactly that text, so `"1.1"` does not find `1.10`.
        - {$ref: '#/components/parameters/Consistency'}
        - {$ref: '#/components/parameters/ConsistencyHeader'}
        - {$ref: '#/components/parameters/MaxStale'}
        - {$ref: '#/components/parameters/MaxStaleHeader'}
        - {$ref: '#/components/parameters/MinIndex'}
      responses:
        '200':
          description: One JSON value per line.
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
      description: A name, or with `long` an object with scope, name, did_type, bytes and length. `long=current` adds accessed_at and created_at.

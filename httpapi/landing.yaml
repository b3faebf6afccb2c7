paths:
  /:
    get:
      tags: [system]
      summary: Get the product name, the version, and links to the main pages.
      description: >-
        Browsers get a page, and other clients get JSON.
      responses:
        '200':
          description: JSON, or a page for browsers.
          content:
            application/json: {schema: {type: object}}
            text/html: {schema: {type: string}}
        '400': {$ref: '#/components/responses/BadRequest'}
        '406': {$ref: '#/components/responses/NotAcceptable'}
        '503': {$ref: '#/components/responses/Busy'}
      security: []

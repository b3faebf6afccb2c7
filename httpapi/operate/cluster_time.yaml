paths:
  /cluster/time:
    put:
      tags: [system]
      summary: Confirm that the clock is correct after it has jumped in a cluster with one voter, so that writes resume. Requires root or an admin.
      description: Send the request to the voter. It clears the alarm `clock_jumped`, and changes nothing if there is no such alarm.
        The response is 400 if the clock of the node is more than a minute from `time`.
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, required: [time], properties: {
          time: {type: string, description: 'The present time in the form of RFC 3339, such as 2026-03-01T09:12:00Z.'}}}}}
      responses:
        '200': {description: The request succeeded.}
        '400': {$ref: '#/components/responses/BadRequest'}
        '401': {$ref: '#/components/responses/Unauthorized'}
        '413': {$ref: '#/components/responses/TooLarge'}
        '503': {$ref: '#/components/responses/Busy'}
        '504': {$ref: '#/components/responses/OutcomeUnknown'}

// Package confined tests that a confined account learns nothing about other scopes.
//
// The sweep derives its requests from the OpenAPI document and the console's source, and knows none of the server's
// lists. It sends each request to catalogues that differ only in foreign scopes, whose names all begin with a marker.
// Other tests pin the two ways around the lists: new fields of open commands, and views without a filter.
// A second sweep sends the same requests with API keys.
package confined

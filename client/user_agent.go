package client

// userAgent names the release of this package. A node of an earlier release then ignores the parameters and keys that it
// does not know yet, instead of refusing the request.
const userAgent = "dapple-go/0.14.0"

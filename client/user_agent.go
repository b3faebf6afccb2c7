package client

// userAgent names the release of this package. A node takes Go's default for an old command, and refuses some of its requests.
const userAgent = "dapple-go/0.14.0"

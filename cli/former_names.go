package cli

import "crypto/tls"

// TrustCA is TLSConfig without a client certificate. It remains for programs written against 0.1.0.
func TrustCA(file string) (*tls.Config, error) { return TLSConfig("", file, "", "") }

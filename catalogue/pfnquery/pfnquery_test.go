package pfnquery

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyASignatureSelectsNoContent(t *testing.T) {
	const file = "https://store.example/f?"
	for _, query := range []string{
		"", "x-amz-signature=0&", "X-Amz-Signature=0&#multirange=false&nconnections=2",
		"X-Amz-Algorithm=a&X-Amz-Credential=c&X-Amz-Date=1&X-Amz-Expires=1&X-Amz-SignedHeaders=host&X-Amz-Signature=0&x-id=GetObject",
		"response-content-disposition=inline&X-Amz-Signature=0", "AWSAccessKeyId=me&Expires=1&Signature=0",
		"X-Goog-Algorithm=a&X-Goog-Signature=0", "GoogleAccessId=me&Expires=1&Signature=0", "Policy=p&Signature=0&Key-Pair-Id=K",
		"temp_url_sig=0&temp_url_expires=1", "temp_url_sig=0&temp_url_expires=1&inline", "temp_url_sig=0&filename=f.txt",
		"sp=r&st=1&se=2&spr=https&sv=2022-11-02&sr=b&sig=0", "sv=2025-07-05&sduoid=1&skdutid=2&sig=0",
		"x-oss-signature-version=OSS4-HMAC-SHA256&x-oss-credential=c&x-oss-date=1&x-oss-expires=1&x-oss-signature=0",
		"OSSAccessKeyId=me&Expires=1&Signature=0&security-token=t",
	} {
		assert.False(t, SelectsContent(file+query), query)
	}

	for _, query := range []string{
		"versionId=v1", "generation=1", "download", "se=2", "inline", "id=7&sig=1", "filename=f&sig=1", "X-Amz-Signature=0&versionId=v1",
		"X-Amz-Signature=0&partNumber=2", "generation=1&X-Goog-Signature=0", "sv=1&sig=0&snapshot=1", "sv=1&sig=0&versionid=1",
		"token=0", "alt=media&token=0", "SFN=/other", "x-oss-process=image/resize,w_100&x-oss-signature=0",
	} {
		assert.True(t, SelectsContent(file+query), query)
	}
}

func TestWhichQueriesAreLost(t *testing.T) {
	const signed = "?versionId=1&X-Amz-Signature=0"
	for _, c := range []struct {
		pfn, name         string
		pathNames, isLost bool
	}{
		{"https://h/f?v=1", "f", false, true},
		{"srm://h/srm/managerv2?SFN=/f", "f", false, false},
		{"srm://h/srm/managerv2?SFN=/f?v=1", "f", false, true},
		{"https://h/f?v=1", "f", true, false},
		{"https://h/f" + signed, "f", true, true},
		{"https://h/f" + signed, "f" + signed, true, false},
		{"file:///f" + signed, "f", true, false},
	} {
		assert.Equal(t, c.isLost, IsLost(c.pfn, c.name, c.pathNames), c)
	}
}

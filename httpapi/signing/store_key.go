package signing

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // what object stores with Swift's API take
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/minio/minio-go/v7/pkg/s3utils"
	"github.com/minio/minio-go/v7/pkg/signer"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// services are the kinds of object store. Google's accepts S3 signatures with HMAC keys.
var services = [...]string{"gcs", "s3", "swift"}

// storeKey holds the credentials for signing URLs at one RSE's object store. It is an entry of the key file, which
// has the format of Rucio's rse-accounts.cfg.
type storeKey struct {
	AccessKey string `json:"access_key"`
	SecretKey string `json:"secret_key"`
	Region    string `json:"region"`
	// TempURLKey is the key of a store with Swift's API.
	TempURLKey string `json:"tempurl_key"`
}

// CheckKeys returns an error if the key file cannot be read or is malformed. A Signer without a key file passes.
func (s Signer) CheckKeys() error {
	if s.Keys == "" {
		return nil
	}
	_, err := s.readKeys()
	return err
}

func (s Signer) readKeys() (keys map[string]storeKey, err error) {
	text, err := textfile.Read(s.Keys)
	if err != nil {
		return nil, fmt.Errorf("store-keys: %w", err)
	}
	if err := json.Unmarshal(text, &keys); err != nil {
		return nil, fmt.Errorf("store-keys: %s: %w", s.Keys, err)
	}
	return keys, nil
}

// keyOf returns the credentials of an RSE from the key file, which lists RSEs by id or by name.
func (s Signer) keyOf(element *rse.RSE) (key storeKey, err error) {
	if s.Keys == "" {
		return key, command.Errorf(command.CodeUnsupportedOperation, "this node has no keys of stores: start it with --store-keys")
	}
	keys, err := s.readKeys()
	if err != nil {
		return key, err
	}
	for _, name := range [...]string{element.UUIDString(), element.Name} {
		if known, found := keys[name]; found {
			return known, nil
		}
	}
	return key, command.Errorf(command.CodeUnsupportedOperation, "this node has no key for the RSE %s: add it to the file of --store-keys", element.Name)
}

// signObjectURL returns a URL with which any client can use a method on an object for some seconds.
func (k storeKey) signObjectURL(service, method string, object *url.URL, seconds int) (string, error) {
	object.RawPath = s3utils.EncodePath(object.Path)
	if service == "swift" {
		if k.TempURLKey == "" {
			return "", missingKey("tempurl_key")
		}
		expires := strconv.FormatInt(time.Now().Unix()+int64(seconds), 10)
		mac := hmac.New(sha1.New, []byte(k.TempURLKey))
		_, _ = mac.Write([]byte(method + "\n" + expires + "\n" + object.Path))
		object.RawQuery = "temp_url_sig=" + hex.EncodeToString(mac.Sum(nil)) + "&temp_url_expires=" + expires
		return object.String(), nil
	}
	if k.AccessKey == "" || k.SecretKey == "" {
		return "", missingKey("access_key and secret_key")
	}
	request := http.Request{Method: method, URL: object, Host: object.Host, Header: http.Header{}}
	signed := signer.PreSignV4(request, k.AccessKey, k.SecretKey, "", cmp.Or(k.Region, "us-east-1"), int64(seconds))
	return signed.URL.String(), nil
}

func missingKey(what string) error {
	return command.Errorf(command.CodeUnsupportedOperation, "the key of this RSE lacks %s: add it to the file of --store-keys", what)
}

package httpapi

import (
	"crypto/md5"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// newURLServer has feature level 14, the scope s, the scope p, whose names are paths, and the RSE STORE with a space in its prefix.
func newURLServer(t *testing.T, deterministic bool) *testServer {
	_, keys := newStoreServer(t)
	ts := newTestServer(t, func(cfg *Config) { cfg.Signer.Keys = keys })
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.Level14,
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: "$argon2id$v=19$m=8,t=1,p=1$AAAAAAAAAAA$AAAAAAAAAAAAAAAAAAAAAA",
		KeyId: "k", KeySeed: make([]byte, 32),
	})
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"})
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "p", Account: "root", PathNames: true})
	ts.Do("POST", "/rses/STORE", fmt.Sprintf(`{"deterministic": %t}`, deterministic)).Want(t, 201, "")
	for scheme, port := range map[string]int{"https": 443, "davs": 2880, "s3": 9000, "root": 1094} {
		ts.Do("POST", "/rses/STORE/protocols/"+scheme, fmt.Sprintf(`{"hostname": "store.example", "port": %d, "prefix": "/my data",
			"impl": "rucio.rse.protocols.gfal.Default", "domains": {"wan": {"read": 1}}}`, port)).Want(t, 201, "")
	}
	return ts
}

const storeFolder = "https://store.example:443/my data/"

func fileAtStore(scope, name, pfn string) string {
	return fmt.Sprintf(`{"rse": "STORE", "files": [{"scope": %q, "name": %q, "bytes": 5, "state": "A", "pfn": %q}]}`, scope, name, pfn)
}

var metalinkURL = regexp.MustCompile(`>([^<]*)</url>`)

// urlsOf returns the URLs of a file from lists, metalinks and redirects.
func (ts *testServer) urlsOf(scope, name string) (all []string) {
	redirect := "/redirect/" + scope + "/" + url.PathEscape(name)
	for _, scheme := range []string{"https", "davs", "s3", "root"} {
		all = append(all, ts.Do("GET", redirect+"?schemes="+scheme, "").Want(ts.T, 303, "").Raw("Location"))
		for _, site := range []string{"", "near"} {
			list := fmt.Sprintf(`{"dids": [{"scope": %q, "name": %q}], "schemes": [%q], "client_location": {"site": %q}}`, scope, name, scheme, site)
			all = append(all, inOrder(ts.Do("POST", "/replicas/list", list).Want(ts.T, 200, "").Lines(ts.T)[0])...)
			metalink := ts.Do("GET", redirect+"/metalink?schemes="+scheme+"&site="+site, "").Want(ts.T, 200, "").Body.String()
			all = append(all, html.UnescapeString(metalinkURL.FindStringSubmatch(metalink)[1]))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func TestWritesAcceptEveryURLOfTheReplica(t *testing.T) {
	for _, deterministic := range []bool{true, false} {
		ts := newURLServer(t, deterministic)
		ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level15})
		ts.Do("POST", "/config", `{"root-proxy-internal": {"near": "cache.example:1094"}}`).Want(t, 201, "")
		register := func(scope, name string) {
			pfn := storeFolder + name
			if deterministic {
				pfn = ""
			}
			ts.Do("POST", "/replicas", fileAtStore(scope, name, pfn)).Want(t, 201, "")
		}
		register("p", "run")
		for _, attribute := range [][2]string{{"site", "far"}, {"sign_url", "s3"}, {"sign_url", "swift"}, {"simulate_multirange", "2"}} {
			ts.Do("POST", "/rses/STORE/attr/"+attribute[0], fmt.Sprintf(`{"value": %q}`, attribute[1])).Want(t, 201, "")
			for name, scope := range map[string]string{"plain": "s", "é 5% #1+2": "p", "a%20b": "p", "run?old": "p", "got?X-Amz-Date=1": "p"} {
				register(scope, name)
				for _, address := range ts.urlsOf(scope, name) {
					for _, method := range []string{"PUT", "DELETE"} {
						require.Equal(t, 409, ts.Do(method, "/replicas", fileAtStore("p", "run", address)).Code, address)
						ts.Do(method, "/replicas", fileAtStore(scope, name, address)).Want(t, 200, "")
					}
					register(scope, name)
				}
			}
		}
	}
}

func TestRegistrationStripsASignature(t *testing.T) {
	ts := newURLServer(t, false)
	const signature = "?X-Amz-Expires=600&X-Amz-Signature=0000"
	check := func(scope, name, given, want string) {
		t.Helper()
		body := fileAtStore(scope, name, storeFolder+given)
		require.Empty(t, ts.Do("POST", "/replicas", body).Want(t, 201, "").Raw("X-Dapple-Ignored-Parameters"))
		require.Contains(t, ts.urlsOf(scope, name), storeFolder+want)
		ts.Do("PUT", "/replicas", body).Want(t, 200, "")
	}
	check("p", "old", "old"+signature, "old"+signature)
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level15})
	check("p", "old", "old"+signature, "old"+signature)
	check("p", "new", "new%20file"+signature, "new file")
	check("p", "google", "google?GoogleAccessId=me", "google")
	check("s", "ordinary", "ordinary"+signature, "ordinary")
	check("p", "question", "why?not", "why?not")
	check("p", "saved"+signature, "saved"+signature, "saved"+signature)
}

func TestRegistrationKnowsMoreSignaturesFromLevel16(t *testing.T) {
	for _, signature := range []string{
		"?temp_url_sig=0&temp_url_expires=1", "?AWSAccessKeyId=me&Signature=0", "?X-Goog-Algorithm=a&X-Goog-Signature=0",
		"?response-content-disposition=inline&X-Amz-Signature=0", "?Expires=1&GoogleAccessId=me&Signature=0",
	} {
		ts, derived := newURLServer(t, false), newURLServer(t, true)
		check := func(name, given, want string) {
			t.Helper()
			body := fileAtStore("p", name, storeFolder+given)
			for range 2 {
				require.Empty(t, ts.Do("POST", "/replicas", body).Want(t, 201, "").Raw("X-Dapple-Ignored-Parameters"))
			}
			require.Contains(t, ts.urlsOf("p", name), storeFolder+want)
			found := ts.Do("POST", "/replicas/dids", `{"rse": "STORE", "pfns": ["`+storeFolder+given+`"]}`)
			require.Contains(t, found.Want(t, 200, "").Body.String(), `"`+name+`"`)
		}
		raise := func(level uint32) {
			ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: level})
			derived.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: level})
		}
		derived.Do("POST", "/rses/STORE/protocols/http", `{"hostname": "store.example", "port": 80, "prefix": "/d",
			"impl": "rucio.rse.protocols.gfal.Default", "domains": {"wan": {"write": 1}}}`).Want(t, 201, "")
		hash := md5.Sum([]byte("s:signed"))
		hashed := fileAtStore("s", "signed", fmt.Sprintf("http://store.example:80/d/s/%02x/%02x/signed%s", hash[0], hash[1], signature))
		raise(kv.Level15)
		check("old", "old"+signature, "old"+signature)
		require.Contains(t, derived.Do("POST", "/replicas", hashed).Body.String(), "does not match")
		raise(kv.Level16)
		check("old", "old"+signature, "old"+signature)
		check("new", "new%20file"+signature, "new file")
		check("script", "get.php?id=7&sig=1", "get.php?id=7&sig=1")
		derived.Do("POST", "/replicas", hashed).Want(t, 201, "")
	}
}

package edge

import (
	"encoding/json"
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// declaredCodes reads the numbers of all codes out of the source, so that a new one cannot be
// forgotten.
func declaredCodes(t *testing.T) map[string]command.Code {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "../../command/code.go", nil, 0)
	require.NoError(t, err)
	codes := map[string]command.Code{}
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) != 1 {
			return true
		}
		literal, ok := spec.Values[0].(*ast.BasicLit)
		require.True(t, ok, "code %s is no plain number", spec.Names[0])
		number, err := strconv.Atoi(literal.Value)
		require.NoError(t, err)
		codes[spec.Names[0].Name] = command.Code(number)
		return true
	})
	require.Greater(t, len(codes), 60)
	return codes
}

func TestEveryCodeHasOneRow(t *testing.T) {
	rows := map[command.Code]int{}
	for _, row := range errorRows {
		rows[row.code]++
		require.GreaterOrEqual(t, row.status, 400, row.code)
		require.NotEmpty(t, row.class, row.code)
		require.False(t, row.retry && row.status != 503 && row.status != 507, row.code)
		require.False(t, row.hidden && row.status < 500, row.code)
	}
	for name, code := range declaredCodes(t) {
		want := 1
		if code == command.CodeOK {
			want = 0
		}
		require.Equal(t, want, rows[code], name)
	}
	for _, x := range errorExceptions {
		require.Equal(t, 1, rows[x.code])
		require.True(t, x.top != "" || x.method != "")
	}
}

// failing answers a request below a path with an error.
func failing(t *testing.T, method, path string, err error) apitest.Answer {
	t.Helper()
	ts := newRouteServer(t, nil)
	ts.route(Route{Method: method, Path: path, Handler: func(req *Request) { req.Fail(err) }, Access: AccessPublic})
	return ts.Do(method, path, "")
}

func TestAnswersToErrors(t *testing.T) {
	refusal := func(code command.Code) error {
		return fmt.Errorf("file 3: %w", command.Errorf(code, "no such thing"))
	}
	tests := []struct {
		method, path string
		err          error
		status       int
		class        string
	}{
		{"GET", "/dids/x", refusal(command.CodeDIDNotFound), 404, "DataIdentifierNotFound"},
		{"POST", "/dids/x", refusal(command.CodeUnsupportedOperation), 409, "UnsupportedOperation"},
		{"POST", "/replicas/x", refusal(command.CodeUnsupportedOperation), 500, "UnsupportedOperation"},
		{"PUT", "/replicas/x", refusal(command.CodeStateForbidden), 500, "UnsupportedOperation"},
		{"POST", "/replicas/x", refusal(command.CodeFileMismatch), 409, "DataIdentifierAlreadyExists"},
		{"GET", "/replicas/x", refusal(command.CodeUnsupportedSort), 404, "SortingAlgorithmNotSupported"},
		{"POST", "/replicas/x", refusal(command.CodeUnsupportedSort), 400, "SortingAlgorithmNotSupported"},
		{"POST", "/replicas/x", refusal(command.CodeTooLarge), 413, "InvalidRequest"},
		{"POST", "/replicas/x", refusal(command.CodeMissingKey), 400, "KeyError"},
		{"POST", "/replicas/x", refusal(command.CodeRSEBlocked), 503, "ResourceTemporaryUnavailable"},
		{"POST", "/replicas/x", refusal(command.CodeDiskLow), 507, "ResourceTemporaryUnavailable"},
		{"POST", "/replicas/x", apitest.Fault(command.CodeNoLeader), 503, "ResourceTemporaryUnavailable"},
		{"POST", "/replicas/x", fmt.Errorf("propose: %w", apitest.Fault(command.CodeUnknownOutcome)), 504, "ServiceUnavailable"},
		{"POST", "/replicas/x", errors.New("disk of secret-host on fire"), 500, "RucioException"},
		{"POST", "/replicas/x", refusal(command.Code(65000)), 500, "RucioException"},
	}
	for _, tt := range tests {
		t.Run(fmt.Sprintf("%s %s %s", tt.method, tt.path, tt.class), func(t *testing.T) {
			got := failing(t, tt.method, tt.path, tt.err).Want(t, tt.status, tt.class)
			require.Equal(t, "application/octet-stream", got.Header().Get("Content-Type"))
			var body struct{ ExceptionClass, ExceptionMessage string }
			require.NoError(t, json.Unmarshal(got.Body.Bytes(), &body))
			require.Equal(t, tt.class, body.ExceptionClass)
			require.Equal(t, got.Raw("ExceptionMessage"), body.ExceptionMessage)
		})
	}
}

// No other token would let a client delete a locked rule, although that refusal is a 401 too.
func TestChallengeBlamesTheTokenOnlyIfAnotherCouldHelp(t *testing.T) {
	for code, want := range map[command.Code]string{
		command.CodeCannotAuthenticate:       `Bearer realm="dapple", error="invalid_token"`,
		command.CodeAccessDenied:             `Bearer realm="dapple", error="insufficient_scope"`,
		command.CodeUnsupportedRuleOperation: `Bearer realm="dapple"`,
	} {
		got := failing(t, "DELETE", "/rules/x", command.Errorf(code, "refused"))
		require.Equal(t, want, got.Header().Get("WWW-Authenticate"))
	}
}

func TestRetryAfter(t *testing.T) {
	for code, want := range map[command.Code]string{
		command.CodeNoLeader: "1", command.CodeQueueFull: "1", command.CodeOverloaded: "1", command.CodeDeadline: "1",
		command.CodeDiskLow: "30", command.CodeRSEBlocked: "", command.CodeUnknownOutcome: "", command.CodeDIDNotFound: "",
	} {
		got := failing(t, "POST", "/replicas/x", apitest.Fault(code))
		require.Equal(t, want, got.Header().Get("Retry-After"), code)
	}
}

func TestUnknownOutcomeSaysSo(t *testing.T) {
	got := failing(t, "POST", "/replicas/x", apitest.Fault(command.CodeUnknownOutcome)).Want(t, 504, "ServiceUnavailable")
	require.Contains(t, got.Body.String(), "may or may not")
}

// A message is made of what clients send: it must neither break the header nor fill it.
func TestMessagesInHeaders(t *testing.T) {
	for name, tt := range map[string]struct{ message, want string }{
		"lines":    {"a\r\nSet-Cookie: x=1\n\tb", "a  Set-Cookie: x=1  b"},
		"controls": {"a\x00\x07\x1b[31mb", "a[31mb"},
		"letters":  {"größe", "gr??e"},
		"broken":   {"a\xffb", "ab"},
		"long":     {strings.Repeat("x", 5000), strings.Repeat("x", headerLimit) + "..."},
	} {
		t.Run(name, func(t *testing.T) {
			got := failing(t, "GET", "/dids/x", command.Errorf(command.CodeInvalidObject, "%s", tt.message))
			require.Equal(t, tt.want, got.Raw("ExceptionMessage"))
			require.Empty(t, got.Header().Get("Set-Cookie"))
			var body struct{ ExceptionMessage string }
			require.NoError(t, json.Unmarshal(got.Body.Bytes(), &body))
			require.Equal(t, strings.ToValidUTF8(tt.message, "\uFFFD"), body.ExceptionMessage)
		})
	}
}

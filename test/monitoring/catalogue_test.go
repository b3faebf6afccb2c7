package monitoring

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A scrape counts a bounded number of lost files, and still counts them when they have left their dataset.
func TestAlertsForStuckRulesAndLostFiles(t *testing.T) {
	t.Parallel()
	w := startWatched(t, 1)
	api, err := client.New(client.Config{URLs: w.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	require.NoError(t, api.AddScope(t.Context(), "root", "lab"))
	send := func(method, path, body string) { sendAs(t, api.Token(), method, w.URLs()[0]+path, body) }
	await := func(name, labels, value string) {
		t.Helper()
		require.Eventually(t, func() bool { return w.scrape(t)[series(name, w.names[0], labels)] == value }, patience, 200*time.Millisecond, name)
	}
	files := make([]string, 110)
	for i := range files {
		files[i] = fmt.Sprintf(`{"scope": "lab", "name": "f%d", "bytes": 1}`, i)
	}
	all := `{"rse": "DISK", "dids": [` + strings.Join(files, ",") + `]}`
	send("POST", "/rses/DISK", "{}")
	send("POST", "/rses/CLOSED", "{}")
	require.NoError(t, api.SetAccountLimit(t.Context(), "root", "CLOSED", -1))
	send("POST", "/dids/lab/all", `{"type": "DATASET"}`)
	send("POST", "/rules/", `{"dids": [{"scope": "lab", "name": "all"}], "account": "root", "copies": 1, "rse_expression": "CLOSED"}`)
	send("PUT", "/rses/CLOSED", `{"availability_write": false}`)
	send("POST", "/dids/lab/all/dids", all)
	send("POST", "/rses/DISK/attr/mover_accounts", `{"value": "root"}`)
	await("dapple_catalogue_mover_assigned", `,rse="DISK"`, "1")
	await("dapple_catalogue_stuck_rules", `,rse_expression="CLOSED"`, "1")
	require.NoError(t, judge(t, []phase{{w.fire(t), 7 * time.Hour}}, []string{"DappleRulesStuck"}))

	send("POST", "/replicas/bad/dids", strings.ReplaceAll(all, `, "bytes": 1`, ""))
	await("dapple_catalogue_lost_files", "", "100")
	w.fire(t, "DappleFilesLost")
	send("PUT", "/cluster/settings/lost-grace", `{"value": "0s"}`)
	await("dapple_catalogue_replicas", `,rse="DISK",state="BAD"`, "0")
	await("dapple_catalogue_lost_files", "", "100")
}

func sendAs(t *testing.T, token, method, url, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("X-Rucio-Auth-Token", token)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Less(t, response.StatusCode, 300, "%s: %s", url, text)
}

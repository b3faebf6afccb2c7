package ruciodb

import (
	"io"
	"net/http"
)

// registerRoutes registers the handlers that serve the API's read requests from Rucio's database.
func (d *Database) registerRoutes() {
	for _, one := range append(reads[:], optionalReads[:]...) {
		d.registerRead(one.pattern, func(r *http.Request, out io.Writer) error { return d.serveSimpleRead(r, out, &one) })
	}
	d.registerRead("GET /accounts", d.listByParameter(accountsQuery, "account_status", "ACTIVE"))
	d.registerRead("GET /replicas/quarantine", d.listByParameter(quarantineQuery, "rse", ""))
	d.registerRead("GET /tables", d.countTables)
	d.registerRead("GET /rses/{rse}", d.getRSE)
	d.registerRead("POST /replicas/exists", d.listDetails)
	d.registerRead("POST /replicas/list", d.listReplicas)
	d.registerRead("POST /dids/bulkmeta", d.listMetadata)
	d.registerRead("POST /dids/bulkfiles", d.listFiles)
	d.registerRead("GET /dids/{scope}/dids/search", d.listNames)
	d.registerRead("GET /dids/{scope}/{name}/dids", d.listContent)
	d.registerRead("GET /rules", d.listRules)
	d.registerRead("GET /replicas/bad/states", d.listDeclarations)
	d.registerRead("/", func(r *http.Request, _ io.Writer) error {
		return newUnsupportedError("%s %s is not read from a database", r.Method, r.URL.Path)
	})
}

// allStatements returns the SQL statements with which the API's read requests are served from Rucio's database.
func allStatements() []string {
	all := []string{
		anAccount.sql, anRSE.sql, didQuery, storageQuery, replicasQuery, fixedMetadataQuery, ownMetadataQuery, namesQuery, contentsQuery, rulesQuery,
		declarationsQuery, accountsQuery, namedRulesQuery,
	}
	for _, one := range reads {
		all = append(all, one.buildStatement())
	}
	return all
}

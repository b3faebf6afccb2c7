package replicas

import (
	"slices"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/geo"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/signing"
)

// Routes returns all routes of the package. places sorts PFNs by their distance from the client, and is nil without a
// GeoIP database. signer signs the URLs of object stores.
func Routes(places *geo.Places, signer signing.Signer) []edge.Route {
	lists := &replicaLists{places: places, signer: signer}
	return slices.Concat(coreRoutes(lists), furtherRoutes(lists))
}

// coreRoutes returns the seven routes that make a replica catalogue.
func coreRoutes(lists *replicaLists) []edge.Route {
	return []edge.Route{
		edge.Get("/replicas/:scope/*name", lists.getReplicas).OwnLimit().Long(),
		edge.Post("/replicas", addReplicas).IfVersion(rucio.VersionInFiles),
		edge.Put("/replicas", updateReplicaStates).IfVersion(rucio.VersionInFiles),
		edge.Delete("/replicas", deleteReplicas).IfVersion(rucio.VersionInFiles).KeepCopies(),
		edge.Post("/replicas/list", lists.listReplicas).Reading().OwnLimit().Long(),
		edge.Post("/replicas/dids", didsOfPFNs).Reading().Long(),
		edge.Post("/replicas/bad", declareBad),
	}
}

func furtherRoutes(lists *replicaLists) []edge.Route {
	return []edge.Route{
		// Other paths of the core routes.
		edge.Post("/replicas/getdidsfromreplicas", didsOfPFNs).Reading().Long(),
		edge.Post("/replicas/badreplicas", declareBad),
		edge.Get("/replicas/:scope", unnamedDID),

		edge.Post("/replicas/exists", checkExistence).Reading().Long(),
		edge.Get("/files/:scope", lists.listFilesOfScope).Long(),

		edge.Post("/replicas/tombstone", setTombstones),
		edge.Put("/replicas/tombstone", replaceTombstones),

		edge.Post("/replicas/bad/pfns", declareBadPFNs),
		edge.Post("/replicas/bad/dids", declareBadDIDs),
		edge.Get("/replicas/bad/states", listBad).OwnLimit().Long(),
		edge.Get("/replicas/bad/summary", summarizeBad).Long(),
		edge.Post("/replicas/suspicious", declareSuspicious).OwnLimit(),
		edge.Get("/replicas/suspicious", listSuspicious).OwnLimit().Long(),

		// Quarantined files are files at an RSE that are not replicas. Storage checks quarantine them, and reapers list,
		// delete and release them.
		edge.Get("/replicas/quarantine", listQuarantined).Long(),
		edge.Post("/replicas/quarantine", quarantineFiles),
		edge.Delete("/replicas/quarantine", releaseQuarantined),

		edge.Get("/completeness", showCompleteness).Long(),
		edge.Post("/replicas/datasets_bulk", listReplicasOfDatasets).Reading().Long(),
		edge.Get("/replicas/rse/:rse", listDatasetsAtRSE).Long(),
		edge.Get("/replicas/:scope/*name/datasets", listDatasetReplicas).Long(),
		edge.Get("/replicas/:scope/*name/datasets_vp", listDatasetReplicas).Long(),

		// Redirects send plain HTTP clients to a file. Unlike in Rucio, they need a token, so that anonymous clients
		// cannot learn where files are.
		edge.Get("/redirect/:scope/*name", lists.redirectToReplica).Long(),
		edge.Get("/redirect/:scope/*name/metalink", lists.redirectMetalink).Long(),
	}
}

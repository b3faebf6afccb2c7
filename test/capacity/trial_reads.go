package main

import "slices"

// readSteps returns the reads that hold or send the most.
func readSteps() []trialStep {
	get := func(name, target string) trialStep { return trialStep{name: name, route: "GET " + target, want: 200} }
	post := func(name, target string, body func(int) string) trialStep {
		return trialStep{name: name, route: "POST " + target, body: body, want: 200}
	}
	container, files := always(`{"dids":[`+inLab("container")+`]}`), fullList(`{"dids":*}`, inLab(longName))
	return slices.Concat(using("container", []trialStep{
		get("files of a container", "/files/lab?dataset=container&page_size=50"),
		get("replicas of a container", "/replicas/lab/container?page_size=5"),
		get("contents of a container", "/dids/lab/container/files?page_size=10000"),
		get("tree of a container", "/dids/lab?name=container&recursive=true&page_size=10000"),
		get("recursive search", "/dids/lab/dids/search?name=container&type=all&recursive=true"),
		get("completeness", "/completeness?scope=lab&name=container"),
		get("datasets at an RSE", "/replicas/rse/A?page_size=50"),
		get("parents", "/dids/lab/shared0/parents"),
		get("report of datasets", "/reports/datasets?limit=1000"),
		get("report of space", "/reports/space?by=note"),
		get("container in the console", "/ui/dids/lab/container"),
		post("locks of a container", "/locks/bulk_locks_for_dids", container),
		post("replicas with parents", "/replicas/list", always(`{"resolve_parents":true,"keepers":true,"dids":[`+inLab("shared0")+`]}`)),
	}), using("largest", []trialStep{
		get("largest groups", "/files/lab?prefix=largest&count=true&group_by=label"),
		get("pages of metadata", "/files/lab?prefix=largest&with=meta&sort=bytes&page_size=1000"),
		get("small pages of metadata", "/files/lab?prefix=largest&with=meta&page_size=100"),
		get("dataset in the console", "/ui/dids/lab/largest"),
		get("search in the console", "/ui/search?q=name%3Dlargest*+label%3D0*"),
		get("changes in the console", "/ui/changes/next?kind=did"),
		get("changes", "/changes?since=0&follow=false&scope=lab&name=largest1"),
		post("metadata of many", "/dids/bulkmeta", someOf(200, `{"plugin":"ALL","inherit":true,"dids":*}`, inLab("largest%d"))),
	}), using("long", []trialStep{
		post("replicas of many", "/replicas/list", files),
		post("files of many", "/dids/bulkfiles", files),
		post("preview of a deletion", "/dids/deletion_preview", files),
		post("existence of many", "/replicas/exists", files),
		post("names of PFNs", "/replicas/dids", fullList(`{"rse":"C","pfns":*}`, longPFN)),
		get("dump of files", "/dumps/files"),
		get("dump of replicas", "/dumps/replicas?rse_expression=C"),
		get("suspicious replicas", "/replicas/suspicious?page_size=1000"),
		get("PFNs of declarations", "/replicas/bad/states?state=S&list_pfns=true&limit=2000"),
		get("quarantined files", "/replicas/quarantine?rse=A"),
		get("rules", "/rules?page_size=10000"),
		get("transfer requests", "/requests/list?src_rse=A&dst_rse=B&request_states=Q,S"),
	}))
}

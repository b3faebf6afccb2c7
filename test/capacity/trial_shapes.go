package main

import "fmt"

// The guarantee covers one write on mostItems files with so many replicas each.
const mostReplicas = 200

// shapeSteps returns requests on files of extreme shapes. They run only if --only names them, because their catalogue
// would slow down all other steps.
func shapeSteps() []trialStep {
	const calibration = `{"resolve_parents":true,"dids":[{"scope":"lab","name":"calibration"}]}`
	return append(using("calibration", []trialStep{
		{name: "lookups of a shared file", route: "POST /replicas/list", want: 200, body: always(calibration)},
		{name: "dumps of a shared file", route: "GET /dumps/files", want: 200},
	}), using("replicated", []trialStep{
		{name: "files with many replicas", route: "PUT /replicas", want: 200, body: fullList(`{"rse":"SITE0","files":*}`, inLab("replicated%d", `"state":"A"`))},
	})...)
}

// calibrationFile returns the requests that put one file into 100,000 datasets.
func calibrationFile() []string {
	requests := []string{`POST /replicas {"rse":"A","files":[` + inLab("calibration", fileFields) + `]}`}
	for first := 0; first < 100_000; first += 2500 {
		requests = append(requests, "POST /dids "+listOf(first, 2500, inLab("c"+containedName[1:], `"type":"DATASET"`, `"dids":[`+inLab("calibration")+`]`)))
	}
	return requests
}

// replicatedFiles returns the requests that register mostItems files at mostReplicas RSEs.
func replicatedFiles() (requests []string) {
	const perRequest = mostItems / 4
	for site := range mostReplicas {
		requests = append(requests, fmt.Sprintf("POST /rses/SITE%d {}", site))
		for first := 0; first < mostItems; first += perRequest {
			requests = append(requests, fmt.Sprintf(`POST /replicas {"rse":"SITE%d","files":%s}`, site, listOf(first, perRequest, inLab("replicated%d", fileFields))))
		}
	}
	return requests
}

module github.com/dapple-catalogue/dapple/test/linter

go 1.27.0

require (
	codeberg.org/polyfloyd/go-errorlint v1.9.1
	github.com/ashanbrown/forbidigo/v2 v2.3.1
	github.com/bkielbasa/cyclop v1.2.3
	github.com/golangci/misspell v0.8.0
	github.com/golangci/unconvert v0.0.0-20250410112200-a129a6e6413e
	github.com/gordonklaus/ineffassign v0.2.0
	github.com/kisielk/errcheck v1.30.0
	github.com/kulti/thelper v0.7.1
	github.com/ldez/usetesting v0.5.1
	github.com/mgechev/revive v1.18.0
	github.com/stretchr/testify v1.12.1
	golang.org/x/tools v0.54.0
	honnef.co/go/tools v0.8.2
	mvdan.cc/gofumpt v0.12.0
	mvdan.cc/unparam v0.0.0-20261102141913-394cd0a56cd5
)

require (
	github.com/BurntSushi/toml v1.6.0 // indirect
	github.com/fatih/structtag v1.2.0 // indirect
	github.com/google/go-cmp v0.7.0 // indirect
	github.com/hashicorp/go-version v1.9.0 // indirect
	go.yaml.in/yaml/v3 v3.0.5 // indirect
	golang.org/x/exp/typeparams v0.0.0-20231108232855-2478ac86f678 // indirect
	golang.org/x/mod v0.44.0 // indirect
	golang.org/x/sync v0.25.0 // indirect
	golang.org/x/text v0.37.0 // indirect
)

tool github.com/dapple-catalogue/dapple/test/linter

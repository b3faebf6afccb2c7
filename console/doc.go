// Package console is the web console at /ui/, for people who manage data and clusters.
//
// Pages are built from responses of the API, which the console calls in the same process with the
// user's token. So only the API decides permissions, and each page can show the equivalent curl
// commands. The console reads no catalogue state directly. Between requests, it keeps only the load of
// the last day, for its charts (package load).
//
// Start with console.go, which lists the pages. They call the API through package client, and
// api_transport.go passes those requests on. page.go responds to the browser. The other files have the
// pages of one resource each. Package form describes the changes that a user can make, and
// form_action.go gives each change a confirmation page.
//
// The pages work without scripts. In static, parts.js loads and refreshes parts of a page, charts.js
// draws the charts of the overview, and console.js has the remaining behaviour.
package console

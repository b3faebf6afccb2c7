// Package console is the web console at /ui/: pages for people who look after data and clusters.
//
// Every page is made of answers of the API, which the console asks in the same process with the
// user's token. So the API alone decides who sees and does what, and each page can
// say how to get the same with curl. The console never reads the state by itself. Between
// requests, it keeps only the load of the last day, for its charts (package load).
//
// Start with console.go, which lists the pages. api_call.go asks the API and page.go answers the
// browser. The other files have the pages of one resource each. Package form describes the changes that a user
// can make, and form_action.go gives each a page that says what will happen before it does.
//
// The pages work without scripts. In static, parts.js loads and refreshes parts of a page, charts.js
// draws the charts of the overview, and console.js has the remaining behaviour.
package console

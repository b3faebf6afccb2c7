package console

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
)

// topRows is the maximum number of accounts, and of routes, on the page of the load.
const topRows = 20

// topPage shows who has caused the load of the last minute.
type topPage struct {
	Missed []client.MissedMember
	Tables []topTable
	// MostBytes is the account with the most bytes. Its name is "" if there is none.
	MostBytes client.Load
}

// topTable ranks the accounts, the routes or the members.
type topTable struct {
	Title, NameTitle, BusiestTitle string
	Rows                           []topRow
	// Omitted is the number of rows with less load that the table leaves out.
	Omitted int
}

type topRow struct {
	client.Load
	Time string
	// Path links to the page of the row's account, or is "".
	Path string
}

func showTop(p *page) error {
	p.Title, p.Section, p.Command = "Who causes the load", "overview", dappleCommand("cluster", "top")
	top, err := p.api().ClusterTop(p.ctx())
	if err != nil {
		return err
	}

	accounts := newTopTable("Accounts", "Account", "Busiest route", top.Accounts)
	for i, row := range accounts.Rows {
		if isAccount := row.Name[0] != '('; isAccount { // the API puts sums, such as "(no login)", in parentheses
			accounts.Rows[i].Path = accountPath(row.Name)
		}
	}

	mostBytes, _ := top.MostBytes()
	return p.renderUnless(nil, "top", topPage{Missed: top.Missed, MostBytes: mostBytes, Tables: []topTable{
		accounts,
		newTopTable("Routes", "Route", "Busiest account", top.Routes),
		newTopTable("Nodes", "Node", "Busiest account", top.Members),
	}})
}

func newTopTable(title, nameTitle, busiestTitle string, loads []client.Load) topTable {
	shown := loads[:min(len(loads), topRows)]
	table := topTable{Title: title, NameTitle: nameTitle, BusiestTitle: busiestTitle, Omitted: len(loads) - len(shown)}
	for _, load := range shown {
		table.Rows = append(table.Rows, topRow{Load: load, Time: fmt.Sprintf("%.3f s", load.Seconds)})
	}
	return table
}

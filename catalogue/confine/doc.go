// Package confine limits a confined account to its scopes. Five lists say what such an account may reach, and
// whatever they do not list is closed:
//
//   - routes: confinedRoutes in package httpapi;
//   - tables: policies, which View enforces;
//   - commands: Admit;
//   - the texts of refusals: ShowsText;
//   - events: Access.ShowsEvent.
//
// A read of a hidden file is refused, so that no program takes that file for a missing one. Apply never gets a View:
// hidden locks and paths must still protect their files. KeepApart keeps the folders on the storage apart.
package confine

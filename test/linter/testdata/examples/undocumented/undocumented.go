package undocumented // want revive/package-comments

extension Dockerfile {
  /// This awk program rewrites two habits of BuildKit that Debian 12's buildah refuses.
  ///
  /// It drops `--link`, which is only a hint for a cache. And it puts the stage's `WORKDIR` before
  /// a relative target of `RUN --mount`. A base image's `WORKDIR` is unknown here, so a target that
  /// depends on it is left for buildah to refuse.
  static let adaptation = #"""
    { sub(/\r$/, "") }
    /^[ \t]*(#|$)/ { print; next }
    !continued { verb = toupper($1) }
    !continued && verb == "FROM" {
      base = ($2 ~ /^--/) ? $3 : $2
      stage = (toupper($(NF - 1)) == "AS") ? tolower($NF) : ""
      folder[stage] = folder[tolower(base)]
    }
    !continued && verb == "WORKDIR" {
      path = $2
      gsub(/"/, "", path)
      if (NF > 2) folder[stage] = ""
      else if (path ~ /^[$\/]/) folder[stage] = path
      else if (folder[stage] != "") folder[stage] = folder[stage] "/" path
    }
    verb == "COPY" || verb == "ADD" { sub(/ --link(=true)? /, " ") }
    verb == "RUN" && folder[stage] != "" {
      while (match($0, /--mount=([^ \t]*,)?(target|dst|destination)=[A-Za-z0-9._]/)) {
        start = RSTART + RLENGTH - 1
        $0 = substr($0, 1, start - 1) folder[stage] "/" substr($0, start)
      }
    }
    { continued = /\\[ \t]*$/; print }
    """#
}

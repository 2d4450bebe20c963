import Base
import DockerCore
import JSON
import Testing

/// The files of a project in `/srv/shop`.
struct ProjectFixture {
  var files: [String: String]
  var environment = ["HOME": "/home/ada"]

  init(_ main: String, otherFiles others: [String: String] = [:]) {
    files = others
    files["compose.yaml"] = main
  }

  /// Creates a project whose service `web` has these additional keys, starting at line 4.
  init(web keys: String..., otherFiles others: [String: String] = [:]) {
    let lines = ["services:", "  web:", "    image: nginx"] + keys.map { "    " + $0 }
    self.init(lines.joined(separator: "\n"), otherFiles: others)
  }

  func project(profiles: [String] = [], requested: [String] = []) throws(ComposeFinding) -> Project
  {
    var loader = ProjectLoader(directory: "/srv/shop", environment: environment) { path in
      files[String(path.trimmingPrefix("/srv/shop/"))].map { Bytes($0) }
    }
    return try Project(loader.load(), profiles: profiles, requested: requested)
  }

  func web() throws -> JSONValue { try #require(try project().service(named: "web")).field.json }

  var findings: [ComposeFinding] {
    do {
      let project = try project()
      return project.findings + project.swarmOnlyFindings
    } catch {
      return [error]
    }
  }
}

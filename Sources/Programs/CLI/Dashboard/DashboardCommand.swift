import Base
import ClusterCore
import CommandKit
import HTTP
import JSON
import KubeClient
import KubeClientCore
import Linux

extension Command {
  static let dashboard = Command(
    "dashboard",
    summary: "Print a single-use sign-in link for the web dashboard."
  ) {
    var flags = FlagSet(command: "keelson dashboard")
    flags.declareAPIAccessFlags()
    return flags
  } runAsync: { values, loop in
    try await printDashboardLink(from: values.apiClient(loop: loop))
    return 0
  }
}

/// Only the link goes to standard output, so that `xdg-open "$(keelson dashboard)"` works.
private func printDashboardLink(from client: APIClient) async throws {
  let server = client.context.server
  let notServed = CommandError(
    "the API server at \(server.authority) does not serve the dashboard",
    advice: "check that the kubeconfig's context selects a Keelson cluster")
  let link: JSONValue
  do {
    link = try await client.create([:], in: "/page/api/links")
  } catch {
    if error.status == 404 { throw notServed }
    throw error
  }
  guard let path = link["path"]?.string, let user = link["user"]?.string,
    let seconds = link["seconds"]?.int64
  else { throw notServed }
  printOutput("https://\(server.authority)\(path)")
  printError(
    "\nThe link signs you in as \(user). It works once and expires in \(seconds / 60) minutes.")
  printError("If the browser shows a certificate warning, see: keelson help dashboard")
  if SocketHost(server.host)?.isLoopback == true, let port = server.effectivePort {
    let tunnel = "ssh -N -L \(port):\(server.authority) \(try Machine.hostName())"
    printError("To open the link on another machine, first run this command there: \(tunnel)")
  }
}

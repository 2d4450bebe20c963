import Base
import KubeClientCore
import Testing

@Suite struct KubeconfigContextTests {
  private func read(user: String, context: String? = nil) throws -> KubeconfigContext {
    let text = """
      current-context: work
      contexts:
      - {name: work, context: {cluster: c, user: u, namespace: shop}}
      - {name: broken, context: {cluster: other, user: u}}
      clusters:
      - {name: c, cluster: {server: "https://192.0.2.1:6443/", certificate-authority: ca.crt}}
      users:
      - {name: u, user: {\(user)}}
      """
    return try KubeconfigContext(context, in: [(Bytes(text), "/home/ada")])
  }

  @Test func `file paths are relative to the kubeconfig, and inline data overrides a file`() throws
  {
    let context = try read(user: "client-certificate: /c, client-key: k, client-key-data: a2V5")
    #expect(context.authority == .file("/home/ada/ca.crt"))
    #expect(context.certificate == .file("/c"))
    #expect(context.key == .text("key"))
    #expect(context.namespace == "shop")
    #expect(context.serverName == "192.0.2.1")
  }

  @Test(arguments: [
    ("token: t", "nowhere", "context \"nowhere\" not found"),
    ("token: t", "broken", "cluster \"other\" not found"),
    ("exec: {command: login}", "work", "the field \"exec\" is not supported"),
    ("client-key: k", "work", "client-certificate and client-key must be set together"),
    ("client-key-data: '%'", "work", "client-key-data is not valid base64"),
  ])
  func `an invalid kubeconfig fails with a message that names the problem`(
    user: String, context: String, message: String
  ) {
    let failure = #expect(throws: APIFailure.self) { try read(user: user, context: context) }
    #expect(failure?.description.hasPrefix(message) == true)
  }
}

import Base
import Linux
import Testing

extension Conformance {
  /// Typical inputs of `keelson apply`: bundles for other systems, directories and URLs.
  @Suite struct `Applying third-party bundles` {
    private struct Fixture {
      let keelson: Program
      let directory: ScratchDirectory

      func apply(_ arguments: String..., environment: [String] = []) async throws -> ProgramResult {
        try await keelson.with([], environment: environment).run(["apply"] + arguments)
      }
    }

    private static func serving(_ body: (Fixture) async throws -> Void) async throws {
      let directory = try ScratchDirectory()
      try await StoreCluster.serving(1) { cluster in
        let keelson = try Program.keelson.get().with(
          [], environment: ["KEELSON_ENDPOINTS=\(cluster.endpoints)"])
        try await body(Fixture(keelson: keelson, directory: directory))
      }
    }

    private static func configMap(_ name: String) -> String {
      "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: \(name)}\ndata: {a: b}\n"
    }

    private static let monitor =
      "apiVersion: monitoring.coreos.com/v1\nkind: ServiceMonitor\nmetadata: {name: m}\n"

    private static let widgets = """
      apiVersion: shop.example/v1
      kind: Widget
      metadata: {name: a, finalizers: [shop.example/stock]}
      spec: {color: red}
      ---
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: widgets.shop.example}
      spec:
        group: shop.example
        scope: Namespaced
        names: {plural: widgets, kind: Widget, shortNames: [wd]}
        versions:
        - name: v1
          served: true
          storage: true
          additionalPrinterColumns: [{name: Size, type: integer, jsonPath: .spec.size}]
          schema:
            openAPIV3Schema:
              type: object
              properties:
                spec:
                  type: object
                  properties: {size: {type: integer, default: 1}, color: {type: string}}

      """

    @Test func `a CRD and its objects are applied together, shown and deleted`() async throws {
      try await Self.serving { fixture in
        for (wrong, expectedMessage) in [
          ("colour: red", #"w.yaml:4:8: unknown field "spec.colour""#),
          ("size: big", "spec.size in body must be of type integer"),
        ] {
          let text = String(Self.widgets.split(separator: "color: red").joined(separator: wrong))
          let rejected = try await fixture.apply("-f", try fixture.directory.write("w.yaml", text))
          #expect(rejected.status == 1 && rejected.errors.contains(expectedMessage), "\(rejected)")
        }
        let file = try fixture.directory.write("w.yaml", Self.widgets)
        for outcome in ["created", "unchanged"] {
          let applied = try await fixture.apply("-f", file)
          #expect(
            applied.output == """
              customresourcedefinition.apiextensions.k8s.io/widgets.shop.example \(outcome)
              widget.shop.example/a \(outcome)

              """, "\(applied)")
        }
        let keelson = fixture.keelson
        #expect(try await keelson.run(["get", "wd"]).output == "NAME   SIZE\na      1\n")
        let deleted = try await keelson.run(["delete", "widget", "a", "--wait=false"])
        #expect(deleted.output == "widget.shop.example \"a\" deleted\n", "\(deleted)")
        _ = try await keelson.run(["delete", "crd", "widgets.shop.example", "--wait=false"])
        let why = try await keelson.run(["why", "crd/widgets.shop.example"])
        #expect(why.output.contains("the finalizer shop.example/stock is still set"), "\(why)")
      }
    }

    @Test func `an unknown kind fails the whole bundle, unless skipping it is requested`()
      async throws
    {
      try await Self.serving { fixture in
        let bundle = try fixture.directory.write(
          "bundle.yaml", Self.configMap("one") + "---\n" + Self.monitor)
        let rejected = try await fixture.apply("-f", bundle)
        #expect(rejected.status == 1 && rejected.output.isEmpty)
        #expect(
          rejected.errors == """
            error: \(bundle):7:1: kind: no matches for kind "ServiceMonitor" in version \
            "monitoring.coreos.com/v1"
            Nothing was changed. Use --skip-unknown-kinds to process the other objects.

            """)
        let taken = try await fixture.apply("--skip-unknown-kinds", "-f", bundle)
        #expect(taken.status == 0 && taken.output == "configmap/one created\n", "\(taken)")
        #expect(taken.errors.hasPrefix("Warning: skipped: \(bundle):7:1: kind: no matches"))
      }
    }

    @Test func `apply accepts comma-separated files and a directory with a kustomization`()
      async throws
    {
      try await Self.serving { fixture in
        let directory = "\(fixture.directory.path)/app"
        try Files.makeDirectories(directory)
        let one = try fixture.directory.write("app/one.yaml", Self.configMap("one"))
        let two = try fixture.directory.write("app/two.yaml", Self.configMap("two"))
        let both = try await fixture.apply("-f", "\(one),\(two)")
        #expect(both.output == "configmap/one created\nconfigmap/two created\n", "\(both)")
        _ = try fixture.directory.write("app/kustomization.yaml", "resources: [one.yaml]\n")
        let rejected = try await fixture.apply("-f", directory)
        #expect(
          rejected.errors.hasPrefix(
            "error: \(directory)/kustomization.yaml is a kustomization file")
            && rejected.errors.contains("use -k"), "\(rejected)")
        let rest = try await fixture.apply("-f", directory, "--skip-unknown-kinds")
        #expect(rest.output == "configmap/one unchanged\nconfigmap/two unchanged\n", "\(rest)")
        // The user's own kubectl does the build. This fake prints its arguments.
        let tool = try fixture.directory.write(
          "kubectl", "#!/bin/sh\n[ \"$1 $2\" = \"kustomize \(directory)\" ] && cat $2/one.yaml\n")
        try Files.setMode(tool, 0o755)
        let built = try await fixture.apply(
          "-k", directory, environment: ["PATH=\(fixture.directory.path):/usr/bin:/bin"])
        #expect(built.output == "configmap/one unchanged\n", "\(built)")
        let missing = try await fixture.apply("-k", directory, environment: ["PATH=/nowhere"])
        #expect(
          missing.status == 1
            && missing.errors.hasPrefix("error: -k needs kubectl or kustomize on this host"),
          "\(missing)")
      }
    }

    @Test func `apply fetches a manifest by URL and verifies the server's certificate`()
      async throws
    {
      try await Self.serving { fixture in
        let certificates = try await Certificates()
        _ = try fixture.directory.write(
          "moved.yaml", "HTTP/1.0 302 Found\r\nLocation: there.yaml\r\n\r\n")
        _ = try fixture.directory.write(
          "there.yaml", "HTTP/1.0 200 OK\r\n\r\n" + Self.configMap("far"))
        let port = try freePorts(1)[0]
        let bash = try Program.bash.get()
        let server = try bash.start(
          [
            "-c",
            "cd \(fixture.directory.path) && exec openssl s_server -HTTP -accept 127.0.0.1:\(port) "
              + "-cert \(certificates.certificate("member-n1")) -key \(certificates.key("member-n1"))",
          ], in: fixture.directory)
        try await eventually("the server listens") {
          try server.output().contains("ACCEPT") ? true : nil
        }
        let url = "https://localhost:\(port)/moved.yaml"
        let stranger = try await fixture.apply("-f", url)
        #expect(stranger.status == 1 && stranger.output.isEmpty, "\(stranger)")
        #expect(stranger.errors.hasPrefix("error: unable to read URL \"\(url)\""), "\(stranger)")
        let trusted = "SSL_CERT_FILE=\(certificates.authority(.client))"
        let applied = try await fixture.apply("-f", url, environment: [trusted])
        #expect(applied.output == "configmap/far created\n", "\(applied)")
        try await server.kill()
      }
    }

    @Test func `warnings match the API server's, and a long manifest needs --server-side`()
      async throws
    {
      try await Self.serving { fixture in
        let pod = try fixture.directory.write(
          "pod.yaml",
          """
          apiVersion: v1
          kind: Pod
          metadata: {name: p}
          spec:
            containers:
            - name: a
              image: x
              resources: {limits: {memory: 128m}}
              env: [{name: A, value: "1"}, {name: A, value: "2"}]
          """)
        let warned = try await fixture.apply("-f", pod)
        #expect(warned.output == "pod/p created\n")
        #expect(
          warned.errors == """
            Warning: spec.containers[0].resources.limits[memory]: fractional byte value "128m" is \
            invalid, must be an integer
            Warning: spec.containers[0].env[1]: hides previous definition of "A", which may be \
            dropped when using apply

            """)
        let long = try fixture.directory.write(
          "long.yaml",
          Self.configMap("long").replacingLast(
            "b}", with: String(repeating: "x", count: 300_000) + "}"))
        let rejected = try await fixture.apply("-f", long)
        #expect(
          rejected.status == 1 && rejected.errors.contains("use --server-side"), "\(rejected)")
        let applied = try await fixture.apply("--server-side", "-f", long)
        #expect(applied.output == "configmap/long serverside-applied\n", "\(applied)")
      }
    }
  }
}

extension String {
  fileprivate func replacingLast(_ text: String, with other: String) -> String {
    guard let range = ranges(of: text).last else { return self }
    return self[..<range.lowerBound] + other + self[range.upperBound...]
  }
}

// swift-tools-version: 6.2
import PackageDescription

// Each row of the table names a target, its layer, whether it is pure, and what it may import. The
// checks below refuse imports from a higher layer, and impure imports into a pure target.
// TidyTests check the source files against the table.

/// The directories under `Sources/`, lowest first, and then `Bench/`.
let layers = [
  "Base", "Protocols", "Runtime", "Store", "Kubernetes", "ControlPlane", "DataPlane", "AddOns",
  "Cluster", "Simulation",
  "Programs", "Bench",
]

enum Kind {
  /// No Foundation, Glibc, Dispatch, clock, random, log or I/O; imports only pure targets.
  case pure
  /// Shells: may do I/O through `Linux` and `EventLoop`.
  case shell
  /// C sources or a system library: what Swift cannot reach.
  case c
  case systemLibrary
  case program
}

struct Row {
  let name: String
  let layer: String
  let kind: Kind
  let imports: [String]
  /// Paths within the target's directory that are not compiled.
  let excluded: [String]
  let plugins: [String]

  init(
    _ name: String, _ layer: String, _ kind: Kind, _ imports: [String] = [],
    excluded: [String] = [], plugins: [String] = []
  ) {
    self.name = name
    self.layer = layer
    self.kind = kind
    self.imports = imports
    self.excluded = excluded
    self.plugins = plugins
  }
}

let table = [
  Row("Base", "Base", .pure),
  Row("Netlink", "Base", .pure, ["Base"]),
  Row("CLinux", "Base", .c),
  Row("Linux", "Base", .shell, ["Base", "Netlink", "CLinux"]),

  Row("JSON", "Protocols", .pure, ["Base"]),
  Row("Protobuf", "Protocols", .pure, ["Base"]),
  Row("Deflate", "Protocols", .pure, ["Base"]),
  Row("HTTP", "Protocols", .pure, ["Base", "Deflate"]),
  Row("DNS", "Protocols", .pure, ["Base"]),
  Row("Regex", "Protocols", .pure, ["Base"], excluded: ["generate_scripts.pl"]),
  Row("COpenSSL", "Protocols", .systemLibrary),
  Row(
    "Cryptography", "Protocols", .shell, ["Base", "JSON", "COpenSSL"],
    excluded: ["Bcrypt/generate.py"]),

  Row("EventLoop", "Runtime", .shell, ["Base", "Linux"]),
  Row("Transport", "Runtime", .shell, ["Base", "Linux", "HTTP", "Cryptography", "EventLoop"]),

  Row("Raft", "Store", .pure, ["Base"]),
  Row("WAL", "Store", .pure, ["Base", "Raft"]),
  Row("EtcdAPI", "Store", .pure, ["Base", "Protobuf"], excluded: ["schema"]),
  Row("KVStore", "Store", .pure, ["Base", "JSON", "Protobuf", "EtcdAPI"]),
  Row(
    "StoreServerCore", "Store", .pure, ["Base", "Protobuf", "Raft", "WAL", "EtcdAPI", "KVStore"]),
  Row(
    "StoreServer", "Store", .shell,
    [
      "Base", "Linux", "JSON", "Protobuf", "HTTP", "Cryptography", "EventLoop", "Transport", "Raft",
      "WAL", "EtcdAPI", "KVStore", "StoreServerCore",
    ]),
  Row("StoreClientCore", "Store", .pure, ["Base", "Protobuf", "EtcdAPI"]),
  Row(
    "StoreClient", "Store", .shell,
    [
      "Base", "Linux", "Protobuf", "HTTP", "Cryptography", "EventLoop", "Transport", "EtcdAPI",
      "StoreClientCore",
    ]),
  Row(
    "StoreCommands", "Store", .shell,
    [
      "Base", "Linux", "JSON", "Protobuf", "HTTP", "DNS", "Cryptography", "EventLoop", "Transport",
      "EtcdAPI", "StoreClient", "KeelsonReconcilerCore",
    ]),
  Row("Informers", "Store", .pure, ["Base", "EtcdAPI"]),
  Row(
    "KeelsonStore", "Store", .shell,
    ["Base", "Linux", "EventLoop", "EtcdAPI", "StoreClientCore", "StoreClient", "StoreCommands"]),
  Row(
    "KeelsonTestStore", "Store", .shell,
    [
      "Base", "Linux", "Protobuf", "EventLoop", "EtcdAPI", "KVStore", "StoreClientCore",
      "StoreClient", "KeelsonStore",
    ]),
  Row("KeelsonReconcilerCore", "Store", .pure, ["Base", "JSON", "HTTP", "EtcdAPI", "Informers"]),
  Row(
    "KeelsonReconciler", "Store", .shell,
    [
      "Base", "Linux", "EventLoop", "Transport", "StoreClient", "StoreCommands", "KeelsonStore",
      "KeelsonReconcilerCore",
    ]),

  Row(
    "Objects", "Kubernetes", .pure, ["Base", "JSON", "Protobuf"], excluded: ["schema"],
    plugins: ["EmbedPlugin"]),
  Row("CEL", "Kubernetes", .pure, ["Base", "JSON", "Regex", "Objects"]),
  Row("Schemas", "Kubernetes", .pure, ["Base", "JSON", "Regex", "Objects", "CEL"]),
  Row("NetworkModel", "Kubernetes", .pure, ["Base", "JSON", "Objects"]),
  Row("PodHistory", "Kubernetes", .pure, ["Base", "JSON", "HTTP", "Objects"]),
  Row("KubeClientCore", "Kubernetes", .pure, ["Base", "JSON", "HTTP"]),
  Row(
    "KubeClient", "Kubernetes", .shell,
    ["Base", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport", "KubeClientCore"]),

  Row(
    "ReconcilerKit", "ControlPlane", .pure,
    ["Base", "JSON", "Objects", "CEL", "Schemas", "NetworkModel"]),
  Row(
    "ObjectRules", "ControlPlane", .pure,
    ["Base", "JSON", "HTTP", "CEL", "Objects", "Schemas", "NetworkModel", "ReconcilerKit"],
    excluded: ["Batch/generate_zones.py"]),
  Row(
    "Registry", "ControlPlane", .pure,
    ["Base", "JSON", "Objects", "CEL", "Schemas", "ReconcilerKit", "ObjectRules"]),
  Row(
    "Reconcilers", "ControlPlane", .pure,
    [
      "Base", "JSON", "HTTP", "Objects", "Schemas", "NetworkModel", "ReconcilerKit", "ObjectRules",
      "Registry",
    ]),
  Row(
    "ReconcilerRuntimeCore", "ControlPlane", .pure,
    ["Base", "JSON", "EtcdAPI", "Objects", "Informers", "Schemas", "ReconcilerKit", "Registry"]),
  Row(
    "ReconcilerRuntime", "ControlPlane", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "EventLoop", "Transport", "StoreClient", "Objects",
      "ReconcilerKit", "Registry", "ReconcilerRuntimeCore",
    ]),
  Row(
    "APIServerCore", "ControlPlane", .pure,
    [
      "Base", "JSON", "Protobuf", "HTTP", "EtcdAPI", "Objects", "Informers", "CEL", "Schemas",
      "NetworkModel", "PodHistory", "ReconcilerKit", "ObjectRules", "Registry",
      "ReconcilerRuntimeCore",
    ]),
  Row(
    "ClusterHistory", "ControlPlane", .pure,
    [
      "Base", "JSON", "HTTP", "EtcdAPI", "Objects", "Informers", "Schemas", "ReconcilerKit",
      "Registry", "Reconcilers", "APIServerCore",
    ]),
  Row(
    "APIServer", "ControlPlane", .shell,
    [
      "Base", "Linux", "JSON", "Deflate", "HTTP", "Cryptography", "EventLoop", "Transport",
      "StoreClient",
      "EtcdAPI", "Objects", "APIServerCore", "ClusterHistory",
    ]),

  Row("ImageStoreCore", "DataPlane", .pure, ["Base", "JSON", "HTTP", "Regex"]),
  Row(
    "ImageStore", "DataPlane", .shell,
    ["Base", "Linux", "HTTP", "Cryptography", "EventLoop", "Transport", "ImageStoreCore"]),
  Row(
    "NodeNetworkCore", "DataPlane", .pure,
    ["Base", "Netlink", "JSON", "HTTP", "DNS", "EtcdAPI", "Objects", "Informers", "NetworkModel"],
    excluded: ["Ingress/Scripts"], plugins: ["EmbedPlugin"]),
  Row(
    "NodeNetwork", "DataPlane", .shell,
    [
      "Base", "Netlink", "Linux", "JSON", "HTTP", "DNS", "Cryptography", "EventLoop", "Transport",
      "EtcdAPI", "StoreClient", "Objects", "NetworkModel", "NodeNetworkCore",
    ]),
  Row(
    "NodeAgentCore", "DataPlane", .pure,
    [
      "Base", "JSON", "Protobuf", "HTTP", "DNS", "EtcdAPI", "Objects", "Informers", "NetworkModel",
      "PodHistory", "ImageStoreCore", "NodeNetworkCore",
    ]),
  Row(
    "NodeAgent", "DataPlane", .shell,
    [
      "Base", "Netlink", "Linux", "JSON", "Protobuf", "HTTP", "DNS", "Cryptography", "EventLoop",
      "Transport", "StoreClient", "Objects", "PodHistory", "ImageStoreCore", "ImageStore",
      "NodeNetworkCore", "NodeNetwork", "NodeAgentCore",
    ]),

  Row(
    "ControllerRuntimeCore", "AddOns", .pure,
    ["Base", "JSON", "Informers", "Objects", "KubeClientCore", "ReconcilerKit"]),
  Row(
    "ControllerRuntime", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "EventLoop", "KubeClientCore", "KubeClient", "ReconcilerKit",
      "ControllerRuntimeCore",
    ]),
  Row(
    "ACMECore", "AddOns", .pure,
    [
      "Base", "JSON", "Objects", "NetworkModel", "KubeClientCore", "ReconcilerKit", "ObjectRules",
      "ControllerRuntimeCore",
    ]),
  Row(
    "ACME", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport", "Objects",
      "KubeClientCore", "KubeClient", "ReconcilerKit", "ControllerRuntime", "ACMECore",
    ]),
  Row("PromQL", "AddOns", .pure, ["Base", "JSON", "Regex"]),
  Row(
    "MonitoringCore", "AddOns", .pure,
    ["Base", "JSON", "Deflate", "HTTP", "Regex", "Objects", "PromQL"]),
  Row(
    "Monitoring", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport", "KubeClientCore",
      "KubeClient", "PromQL", "MonitoringCore",
    ]),
  Row(
    "DeliveryCore", "AddOns", .pure,
    [
      "Base", "JSON", "HTTP", "Regex", "Objects", "NetworkModel", "KubeClientCore",
      "ImageStoreCore", "ReconcilerKit", "ControllerRuntimeCore",
    ]),
  Row(
    "Delivery", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport", "KubeClientCore",
      "KubeClient", "ImageStoreCore", "ImageStore", "DeliveryCore",
    ]),
  Row(
    "DockerCore", "AddOns", .pure,
    ["Base", "JSON", "Objects", "KubeClientCore", "PromQL", "DeliveryCore"]),
  Row(
    "Docker", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Transport", "KubeClientCore", "KubeClient", "DeliveryCore",
      "Delivery", "DockerCore", "Objects", "PodHistory",
    ]),
  Row(
    "MesosCore", "AddOns", .pure,
    ["Base", "JSON", "HTTP", "Objects", "KubeClientCore", "ReconcilerKit", "ControllerRuntimeCore"]),
  Row(
    "Mesos", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "EventLoop", "Transport", "KubeClientCore", "KubeClient",
      "MesosCore", "ControllerRuntime",
    ]),
  Row(
    "Dashboard", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Cryptography", "EtcdAPI", "StoreClient", "Objects",
      "ReconcilerKit", "Registry", "Reconcilers", "APIServerCore", "APIServer", "Schemas",
    ], excluded: ["Assets/Web"], plugins: ["EmbedPlugin"]),
  Row(
    "AddOnBundles", "AddOns", .pure,
    [
      "Base", "JSON", "KubeClientCore", "ImageStoreCore", "DeliveryCore", "MesosCore", "Objects",
      "ReconcilerKit",
      "ControllerRuntimeCore",
    ]),

  Row(
    "CommandKit", "Cluster", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport", "EtcdAPI",
      "StoreClient",
      "StoreCommands", "Objects", "Schemas", "NetworkModel", "KubeClientCore", "KubeClient",
      "ReconcilerKit", "Registry", "Reconcilers", "ReconcilerRuntimeCore",
      "NodeNetwork", "NodeAgentCore", "NodeAgent", "ClusterCore",
    ]),
  Row(
    "ClusterCore", "Cluster", .pure,
    [
      "Base", "JSON", "EtcdAPI", "Objects", "NetworkModel", "KubeClientCore", "ReconcilerKit",
      "ObjectRules", "Registry", "Reconcilers", "ReconcilerRuntimeCore", "ImageStoreCore",
      "NodeNetworkCore", "NodeAgentCore", "AddOnBundles", "HTTP", "KeelsonReconcilerCore",
    ]),
  Row(
    "Daemons", "Cluster", .shell,
    [
      "Base", "Linux", "JSON", "DNS", "Cryptography", "EventLoop", "Transport", "EtcdAPI",
      "StoreServer", "StoreClient", "Objects", "NetworkModel", "KubeClient", "ReconcilerKit",
      "ObjectRules", "Registry", "Reconcilers", "ReconcilerRuntimeCore", "ReconcilerRuntime",
      "APIServerCore", "APIServer", "NodeNetworkCore", "NodeNetwork", "NodeAgentCore", "NodeAgent",
      "ImageStoreCore", "MonitoringCore", "Monitoring", "Mesos", "Dashboard", "CommandKit",
      "ClusterCore", "ClusterHistory", "ACME", "KubeClientCore", "Schemas", "HTTP",
    ]),
  Row(
    "Cluster", "Cluster", .shell,
    [
      "Base", "Netlink", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport",
      "EtcdAPI",
      "StoreServer", "StoreClient", "Objects", "Schemas", "NetworkModel", "KubeClientCore",
      "KubeClient", "ReconcilerKit", "ObjectRules", "Registry", "Reconcilers",
      "ImageStoreCore", "ImageStore", "NodeNetworkCore", "NodeNetwork",
      "NodeAgentCore", "NodeAgent", "DeliveryCore", "Delivery", "AddOnBundles", "CommandKit",
      "Daemons", "ClusterCore", "KeelsonReconcilerCore", "ControllerRuntimeCore", "StoreCommands",
    ], excluded: ["Units"], plugins: ["EmbedPlugin"]),

  Row(
    "Simulator", "Simulation", .shell,
    [
      "Base", "JSON", "Protobuf", "Raft", "WAL", "EtcdAPI", "KVStore", "StoreServerCore",
      "StoreClientCore", "Objects", "ReconcilerKit", "ObjectRules", "Registry", "Reconcilers",
      "ReconcilerRuntimeCore", "NodeAgentCore", "ClusterCore", "Schemas", "NetworkModel",
      "KubeClientCore", "ControllerRuntimeCore", "DeliveryCore", "HTTP", "APIServerCore",
      "ClusterHistory",
    ]),

  Row("Manual", "Programs", .pure, ["Base"], excluded: ["Pages"], plugins: ["EmbedPlugin"]),
  Row(
    "CLICore", "Programs", .pure,
    [
      "Base", "JSON", "Objects", "Schemas", "NetworkModel", "PodHistory", "KubeClientCore",
      "NodeNetworkCore",
    ]),
  Row(
    "CLI", "Programs", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport", "EtcdAPI",
      "StoreServer",
      "StoreClientCore", "StoreClient", "StoreCommands", "Objects", "Schemas", "NetworkModel",
      "PodHistory", "KubeClientCore", "KubeClient", "ReconcilerKit", "Registry", "Reconcilers",
      "APIServerCore", "ImageStoreCore", "ImageStore", "NodeNetworkCore",
      "NodeAgentCore", "NodeAgent", "DeliveryCore", "Delivery", "DockerCore", "Docker",
      "AddOnBundles", "CommandKit", "Daemons", "Cluster", "Simulator", "Manual", "CLICore",
      "KeelsonReconciler", "KVStore", "ControllerRuntime", "ClusterHistory", "ClusterCore",
    ], plugins: ["CommitPlugin"]),
  Row("keelson", "Programs", .program, ["CLI"]),
  Row("simulate", "Programs", .program, ["Base", "Linux", "Simulator"]),
  Row("storemember", "Programs", .program, ["Linux", "StoreServer"]),

  Row(
    "Benchmark", "Bench", .shell,
    ["Base", "Linux", "JSON", "HTTP", "Cryptography", "EventLoop", "Transport"]),
  Row("apibench", "Bench", .program, ["Base", "Linux", "JSON", "EventLoop", "Benchmark"]),
  Row(
    "controlbench", "Bench", .program,
    [
      "Base", "Linux", "JSON", "EventLoop", "EtcdAPI", "StoreClient", "Objects", "ReconcilerKit",
      "Registry", "Reconcilers", "ReconcilerRuntimeCore", "Benchmark",
    ]),
  Row("httpbench", "Bench", .program, ["Base", "Linux", "HTTP", "Benchmark"]),
  Row(
    "netbench", "Bench", .program,
    [
      "Base", "Netlink", "Linux", "JSON", "Cryptography", "EventLoop", "EtcdAPI", "StoreClient",
      "Objects", "NetworkModel", "Benchmark",
    ]),
  Row(
    "podbench", "Bench", .program,
    ["Base", "Linux", "JSON", "Cryptography", "EventLoop", "Benchmark"]),
  Row(
    "registrybench", "Bench", .program,
    [
      "Base", "Linux", "JSON", "EtcdAPI", "Objects", "Schemas", "ReconcilerKit", "Registry",
      "ReconcilerRuntimeCore", "Benchmark",
    ]),
  Row(
    "storebench", "Bench", .program,
    ["Base", "Linux", "JSON", "Protobuf", "HTTP", "EventLoop", "EtcdAPI", "Benchmark"]),
]

/// The test targets. `XTests` may import `X`, the targets listed here, and all that these import.
let tests: [String: [String]] = [
  "APIServerCoreTests": ["KVStore", "Reconcilers"],
  "APIServerTests": [],
  "AddOnBundlesTests": [],
  "BaseTests": [],
  "CELTests": [],
  "CLICoreTests": [],
  "CLITests": [],
  "ClusterCoreTests": ["Cryptography", "Simulator"],
  "ClusterHistoryTests": ["Simulator"],
  "ClusterTests": [],
  "ConformanceTests": ["APIServer", "NodeAgent"],
  "ControllerRuntimeCoreTests": [],
  "CryptographyTests": ["Linux"],
  "DNSTests": [],
  "DeflateTests": [],
  "DeliveryCoreTests": [],
  "DockerCoreTests": [],
  "EtcdAPITests": ["Linux"],
  "EventLoopTests": [],
  "FuzzTests": ["HTTP", "ClusterCore"],
  "HTTPTests": [],
  "ImageStoreCoreTests": [],
  "InformersTests": [],
  "JSONTests": [],
  "KVStoreTests": [],
  "KeelsonReconcilerCoreTests": [],
  "KeelsonTestStoreTests": ["KeelsonReconciler"],
  "KubeClientCoreTests": [],
  "LinuxTests": [],
  "ManualTests": [],
  "MesosCoreTests": [],
  "MonitoringCoreTests": [],
  "NetlinkTests": [],
  "NetworkModelTests": [],
  "NodeAgentCoreTests": [],
  "NodeAgentTests": [],
  "NodeNetworkCoreTests": [],
  "ObjectsTests": [],
  "PodHistoryTests": [],
  "PromQLTests": [],
  "ProtobufTests": [],
  "RaftTests": [],
  "ReconcilerRuntimeCoreTests": ["Reconcilers"],
  "ReconcilersTests": [],
  "RegexTests": ["JSON"],
  "RegistryTests": [],
  "SchemasTests": [],
  "SimulatorTests": [],
  "StoreClientCoreTests": [],
  "StoreClientTests": ["StoreCommands"],
  "StoreServerCoreTests": ["Linux"],
  "StoreServerTests": [],
  "TidyTests": [],
  "TransportTests": [],
  "WALTests": [],
]

// MARK: - Checks

var rows: [String: Row] = [:]
for row in table {
  precondition(layers.contains(row.layer), "\(row.name): unknown layer \(row.layer)")
  precondition(rows.updateValue(row, forKey: row.name) == nil, "\(row.name): two rows")
}
for row in table {
  if row.name.hasSuffix("Core") {
    precondition(row.kind == .pure, "\(row.name) must be pure")
    precondition(
      rows[String(row.name.dropLast("Core".count))]?.imports.contains(row.name) == true,
      "\(row.name) needs a target of the same name without Core, which does its I/O")
  }
  for name in row.imports {
    guard let imported = rows[name], let ownLevel = layers.firstIndex(of: row.layer),
      let importedLevel = layers.firstIndex(of: imported.layer)
    else { fatalError("\(row.name) imports \(name): no such row") }
    precondition(importedLevel <= ownLevel, "\(row.name) imports \(name): an upward edge")
    if row.kind == .pure {
      precondition(imported.kind == .pure, "\(row.name) is pure and imports \(name), which is not")
    }
  }
}

// MARK: - Settings

// The bugs that the simulator must find, each selected at run time. Debug builds have them, and
// release builds only with `KEELSON_PLANTED_BUGS=1`.
let planted: SwiftSetting = .define(
  "PLANTED_BUGS",
  Context.environment["KEELSON_PLANTED_BUGS"] == "1" ? nil : .when(configuration: .debug))

let common: [SwiftSetting] =
  [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error),
    planted,
  ]

// Without cross-module optimization: other modules would then know a class's properties, and more
// uses of them are checked for exclusive access at run time.
let shellSettings = common + [.strictMemorySafety()]

/// Swift looks a generic type up by its name at its first use, and searches the whole program for
/// its conformances. Each pod's supervisor is a new process: that was a sixth of its start.
let directMetadata: SwiftSetting = .unsafeFlags(
  ["-Xfrontend", "-disable-concrete-type-metadata-mangled-name-accessors"],
  .when(configuration: .release))

// Without the implicit import, `Task` and `ContinuousClock` do not exist in a pure target.
let pureSettings =
  shellSettings + [
    // Generic containers are 5-14 times slower across a module border without it.
    .unsafeFlags(["-cross-module-optimization"], .when(configuration: .release)),
    .unsafeFlags(["-Xfrontend", "-disable-implicit-concurrency-module-import"]),
  ]

/// Optimized in a debug build too: bytes, texts, checksums and the store are what its tests would
/// spend half of their time in. What changes more often is built faster without.
let optimizedLayers = ["Base", "Protocols", "Store"]
let optimized: SwiftSetting = .unsafeFlags(["-O"], .when(configuration: .debug))

// Optimization is three quarters of a target's compile time, so a release spends it only where users
// gain from it. These targets parse flags, print, and wait for other processes:
let unoptimized = [
  "AddOnBundles", "DockerCore", "Docker", "CommandKit", "Daemons", "ClusterCore", "Cluster",
  "DeliveryCore", "Delivery", "MesosCore", "Mesos", "StoreCommands", "Manual", "CLICore", "CLI",
  "ControllerRuntimeCore", "ControllerRuntime", "ACMECore", "ACME", "KeelsonTestStore",
]
// These spend their time in lower targets or in the kernel. Less inlining compiles a tenth faster:
let optimizedForSize = [
  "Schemas", "KubeClientCore", "KubeClient", "PodHistory", "ObjectRules",
  "Registry", "Reconcilers", "APIServerCore", "Dashboard", "Simulator", "ImageStoreCore",
  "ImageStore", "NodeAgentCore", "NodeAgent", "ClusterHistory",
]

// Loop and code motion passes take a tenth of the compile time. They speed up loops over bytes and
// numbers, which these layers leave to lower ones. Other compiler versions may reject the options.
let objectLayers = ["Kubernetes", "ControlPlane", "DataPlane", "AddOns", "Simulation"]
#if compiler(>=6.3) && compiler(<6.4)
  let fewerPasses = [
    "-sil-disable-pass=loop-invariant-code-motion,loop-rotate,loop-unroll,bcopts,cowarray-opt",
    "-sil-disable-pass=array-property-opt,dead-store-elimination,release-hoisting,retain-sinking",
    "-enable-loop-arc=false", "-enable-constraint-elimination=false", "-vectorize-slp=false",
    "-enable-misched=false",
  ].flatMap { ["-Xllvm", $0] }
#else
  let fewerPasses: [String] = []
#endif
// The exceptions loop over every sample of a query, field of an object or Service of a cluster:
let withAllPasses = ["PromQL", "Objects", "Schemas", "Registry", "NodeNetworkCore"]

/// The targets that tests import with `@testable`. The release build exports their internal
/// symbols, so that the tests link the same object files as the product.
let testable = [
  "APIServerCore", "AddOnBundles", "CLI", "CLICore", "Cluster", "ClusterCore", "ClusterHistory",
  "Deflate",
  "DeliveryCore", "DockerCore", "EventLoop", "ImageStoreCore", "Manual", "MesosCore",
  "MonitoringCore", "NodeAgent", "NodeAgentCore", "NodeNetworkCore", "ObjectRules", "Objects",
  "PodHistory", "ReconcilerKit", "ReconcilerRuntimeCore", "Reconcilers", "Schemas", "Simulator",
  "StoreClient", "StoreClientCore", "StoreCommands", "StoreServer", "StoreServerCore", "Transport",
]

@MainActor func releaseSetting(of row: Row) -> SwiftSetting {
  // Line tables are enough for backtraces and profiles, and make the binary much smaller.
  var flags = ["-Xfrontend", "-gline-tables-only"]
  if testable.contains(row.name) { flags.append("-enable-testing") }
  if unoptimized.contains(row.name) {
    flags.append("-Onone")
  } else {
    flags.append(optimizedForSize.contains(row.name) ? "-Osize" : "-O")
    if objectLayers.contains(row.layer), !withAllPasses.contains(row.name) { flags += fewerPasses }
  }
  return .unsafeFlags(flags, .when(configuration: .release))
}

/// A release has Swift's libraries in it. With `KEELSON_STATIC=1` it has those of the host too.
let linkage = Context.environment["KEELSON_STATIC"] == "1" ? "-static-executable" : "-static-stdlib"

// MARK: - Targets

@MainActor func imports(of name: String) -> [String] {
  guard let listed = tests[name] else { return rows[name]?.imports ?? [] }
  return table.map(\.name).filter { $0 + "Tests" == name } + listed
}

// `ONLY_TARGETS=RaftTests` narrows the package to these targets and their imports, so that nothing
// else is compiled. `pure` stands for the tests of all pure targets.
let pureTests = table.filter { $0.kind == .pure }.map { $0.name + "Tests" }.filter {
  tests[$0] != nil
}
var pending =
  Context.environment["ONLY_TARGETS"]?.split(separator: ",").flatMap {
    $0 == "pure" ? pureTests : [String($0)]
  }
  ?? table.map(\.name) + tests.keys
var wanted: Set<String> = []
while let name = pending.popLast() {
  precondition(rows[name] != nil || tests[name] != nil, "no target is named \(name)")
  if wanted.insert(name).inserted { pending += imports(of: name) }
}

let targets: [Target] = table.filter { wanted.contains($0.name) }.map { row in
  let dependencies = row.imports.map { Target.Dependency.target(name: $0) }
  let path = row.layer == "Bench" ? "Bench/\(row.name)" : "Sources/\(row.layer)/\(row.name)"
  let plugins = row.plugins.map { Target.PluginUsage.plugin(name: $0) }
  switch row.kind {
  case .systemLibrary:
    return .systemLibrary(name: row.name, path: path, providers: [.apt(["libssl-dev"])])
  case .c:
    return .target(name: row.name, path: path)
  case .pure:
    return .target(
      name: row.name, dependencies: dependencies, path: path, exclude: row.excluded,
      swiftSettings: pureSettings + [releaseSetting(of: row)]
        + (optimizedLayers.contains(row.layer) ? [optimized] : []), plugins: plugins)
  case .shell:
    return .target(
      name: row.name, dependencies: dependencies, path: path, exclude: row.excluded,
      swiftSettings: shellSettings + [directMetadata, releaseSetting(of: row)],
      plugins: plugins)
  case .program:
    return .executableTarget(
      name: row.name, dependencies: dependencies, path: path, exclude: row.excluded,
      swiftSettings: shellSettings,
      linkerSettings: [
        // Conversions of floating point numbers call it in debug; nothing else may bring it in.
        .linkedLibrary("m"),
        .unsafeFlags([linkage], .when(configuration: .release)),
        // The supervisors' template binds the libraries' functions once, for all of its copies.
        .unsafeFlags(["-Xlinker", "-z", "-Xlinker", "now"]),
      ])
  }
}

let testTargets: [Target] = tests.keys.sorted().filter(wanted.contains).map { name in
  .testTarget(
    name: name, dependencies: imports(of: name).map { .target(name: $0) },
    path: name == "ConformanceTests" ? "Tests/EndToEnd/\(name)" : "Tests/\(name)",
    // Optimizing the tests would take longer than running them. Without optimization, the compiler
    // would emit each module in a second process, which expands every macro again.
    swiftSettings: common + [
      .unsafeFlags(["-Onone", "-no-emit-module-separately-wmo"], .when(configuration: .release))
    ])
}

let plugins: [Target] = Set(wanted.flatMap { rows[$0]?.plugins ?? [] }).sorted().map {
  .plugin(name: $0, capability: .buildTool(), path: "Sources/Programs/\($0)")
}

/// The libraries for other packages. SwiftPM allows `unsafeFlags` in a versioned dependency whose
/// tools version is 6.2 or later.
let libraries: [Product] = ["KeelsonStore", "KeelsonReconciler", "KeelsonTestStore"].filter(
  wanted.contains
).map {
  .library(name: $0, targets: [$0])
}

let package = Package(
  name: "keelson", products: libraries,
  targets: targets + testTargets + plugins)

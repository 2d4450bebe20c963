// swift-tools-version: 6.2
import PackageDescription

// The manifest is a table. A row names a target, its layer, whether it is pure, and what it may
// import. The checks below refuse an upward edge, an impure edge and a row that nothing defines,
// so that the layering of README.md cannot rot. TidyTests check what a manifest cannot see.

/// Folders under `Sources/`, lowest first: imports go down or sideways, never up.
let layers = [
  "Base", "Protocols", "Runtime", "Store", "ControlPlane", "DataPlane", "AddOns", "Simulation",
  "Programs",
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
  /// A program under `Bench/`: measures, and is no part of the product.
  case bench
  /// What those programs share, under `Bench/` too.
  case benchParts
}

struct Row {
  let name: String
  let layer: String
  let kind: Kind
  let imports: [String]
  /// Folders within the target's that the compiler is not to see.
  let excluded: [String]

  init(
    _ name: String, _ layer: String, _ kind: Kind, _ imports: [String] = [],
    excluded: [String] = []
  ) {
    self.name = name
    self.layer = layer
    self.kind = kind
    self.imports = imports
    self.excluded = excluded
  }
}

let table = [
  Row("Base", "Base", .pure),
  Row("IP", "Base", .pure),
  Row("Netlink", "Base", .pure, ["Base", "IP"]),
  Row("CLinux", "Base", .c),
  Row("Linux", "Base", .shell, ["Base", "IP", "Netlink", "CLinux"]),

  Row("JSON", "Protocols", .pure, ["Base"]),
  Row("Protobuf", "Protocols", .pure, ["Base"]),
  Row("Deflate", "Protocols", .pure, ["Base"]),
  Row("HTTP", "Protocols", .pure, ["Base", "Deflate"]),
  Row("WebSocket", "Protocols", .pure, ["Base", "HTTP"]),
  Row("SPDY", "Protocols", .pure, ["Base", "Deflate", "HTTP"]),
  Row("DNS", "Protocols", .pure, ["Base", "IP"]),
  Row("Regex", "Protocols", .pure, ["Base"], excluded: ["generate_scripts.pl"]),
  Row("COpenSSL", "Protocols", .systemLibrary),
  Row("Crypto", "Protocols", .shell, ["Base", "JSON", "COpenSSL"]),

  Row("EventLoop", "Runtime", .shell, ["Base", "Linux"]),
  Row("Transport", "Runtime", .shell, ["Base", "Linux", "HTTP", "Crypto", "EventLoop"]),

  Row("Raft", "Store", .pure, ["Base"]),
  Row("WAL", "Store", .pure, ["Base", "Raft"]),
  Row("EtcdAPI", "Store", .pure, ["Base", "Protobuf"], excluded: ["schema"]),
  Row("Bolt", "Store", .pure, ["Base"]),
  Row("KVStore", "Store", .pure, ["Base", "JSON", "Protobuf", "EtcdAPI", "Bolt"]),
  Row("Member", "Store", .pure, ["Base", "Protobuf", "Raft", "WAL", "EtcdAPI", "KVStore"]),
  Row(
    "StoreServer", "Store", .shell,
    [
      "Base", "Linux", "JSON", "Protobuf", "HTTP", "Crypto", "EventLoop", "Transport", "Raft",
      "WAL", "EtcdAPI", "Bolt", "KVStore", "Member",
    ]),
  Row("StoreCalls", "Store", .pure, ["Base", "Protobuf", "EtcdAPI"]),
  Row(
    "StoreClient", "Store", .shell,
    [
      "Base", "Linux", "Protobuf", "HTTP", "Crypto", "EventLoop", "Transport", "EtcdAPI",
      "StoreCalls",
    ]),
  Row(
    "StoreCommands", "Store", .shell,
    ["Base", "Linux", "JSON", "Protobuf", "Crypto", "EtcdAPI", "StoreClient"]),

  Row("Informers", "ControlPlane", .pure, ["Base", "EtcdAPI"]),
  Row("NetworkRecords", "ControlPlane", .pure, ["Base", "IP", "JSON"]),
  Row(
    "Objects", "ControlPlane", .pure, ["Base", "JSON", "Protobuf", "NetworkRecords"],
    excluded: ["schema"]),
  Row("NetworkPolicies", "ControlPlane", .pure, ["IP", "JSON", "NetworkRecords", "Objects"]),
  Row("GonePods", "ControlPlane", .pure, ["Base", "JSON", "HTTP", "Objects"]),
  Row("IngressRecords", "ControlPlane", .pure, ["Base", "JSON", "NetworkRecords"]),
  Row("Balancing", "ControlPlane", .pure, ["Base", "IP", "JSON", "NetworkRecords"]),
  Row("Steering", "ControlPlane", .pure, ["Base", "JSON"]),
  Row("CEL", "ControlPlane", .pure, ["Base", "IP", "JSON", "Regex", "Objects"]),
  Row("AdmissionControl", "ControlPlane", .pure, ["Base", "JSON", "Objects", "CEL"]),
  Row("CustomSchemas", "ControlPlane", .pure, ["Base", "JSON", "Regex", "CEL", "Objects"]),
  Row("Definitions", "ControlPlane", .pure, ["Base", "JSON", "Objects", "CustomSchemas"]),
  Row("FieldOwnership", "ControlPlane", .pure, ["Base", "JSON", "Objects", "Definitions"]),
  Row(
    "Tables", "ControlPlane", .pure, ["Base", "JSON", "Objects", "CustomSchemas", "Definitions"]),
  Row(
    "Planning", "ControlPlane", .pure,
    [
      "Base", "JSON", "NetworkRecords", "Objects", "CEL", "AdmissionControl", "Definitions",
      "FieldOwnership",
    ]),
  Row(
    "ObjectRules", "ControlPlane", .pure,
    ["Base", "JSON", "Objects", "AdmissionControl", "CustomSchemas", "Definitions", "Planning"],
    excluded: ["Batch/generate_zones.py"]),
  Row(
    "Registry", "ControlPlane", .pure,
    [
      "Base", "JSON", "Objects", "CustomSchemas", "CEL", "AdmissionControl", "Definitions",
      "FieldOwnership", "Planning", "ObjectRules", "IP",
    ]),
  Row(
    "Reconcilers", "ControlPlane", .pure,
    [
      "Base", "JSON", "Objects", "Definitions", "Tables", "Planning", "ObjectRules", "Registry",
      "NetworkRecords", "IP", "AdmissionControl", "NetworkPolicies", "IngressRecords", "Balancing",
      "Steering",
    ]),
  Row(
    "Component", "ControlPlane", .pure,
    [
      "Base", "JSON", "EtcdAPI", "Informers", "Objects", "Definitions", "FieldOwnership",
      "Planning", "Registry",
    ]),
  Row(
    "ReconcilerRuntime", "ControlPlane", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "EventLoop", "Transport", "StoreClient", "Objects",
      "Planning", "Registry", "Component",
    ]),

  Row(
    "API", "ControlPlane", .pure,
    [
      "Base", "IP", "JSON", "Protobuf", "HTTP", "EtcdAPI", "Informers", "Objects", "Definitions",
      "FieldOwnership", "Tables", "Planning", "ObjectRules", "Registry", "Component",
      "CustomSchemas", "CEL", "AdmissionControl", "GonePods", "NetworkRecords", "Steering",
    ]),
  Row(
    "APIServer", "ControlPlane", .shell,
    [
      "Base", "Linux", "JSON", "Deflate", "HTTP", "Crypto", "EventLoop", "Transport", "StoreClient",
      "Objects", "API",
    ]),

  Row("PKI", "ControlPlane", .pure, ["Base"]),
  Row("Hosts", "ControlPlane", .pure, ["Base", "IP", "JSON"]),

  Row("Images", "DataPlane", .pure, ["Base", "JSON", "HTTP"]),
  Row(
    "ImageStore", "DataPlane", .shell,
    ["Base", "Linux", "HTTP", "Crypto", "EventLoop", "Transport", "Images"]),

  Row(
    "Node", "DataPlane", .pure,
    ["Base", "IP", "JSON", "DNS", "HTTP", "EtcdAPI", "Informers", "Objects", "Images", "GonePods"]),
  Row(
    "PolicyTable", "DataPlane", .pure,
    ["Base", "IP", "Netlink", "JSON", "EtcdAPI", "Informers", "NetworkRecords", "NetworkPolicies"]),
  Row("PodStreams", "DataPlane", .pure, ["Base", "JSON", "HTTP", "WebSocket", "SPDY", "Node"]),
  Row(
    "NodeAgent", "DataPlane", .shell,
    [
      "Base", "IP", "Netlink", "Linux", "JSON", "DNS", "Protobuf", "HTTP", "Crypto", "EventLoop",
      "Transport",
      "StoreClient", "Objects", "Images", "ImageStore", "Node", "PodStreams", "PolicyTable",
      "ServiceTable", "NetworkCheck", "GonePods",
    ]),

  Row(
    "ServiceTable", "DataPlane", .pure,
    ["Base", "IP", "Netlink", "EtcdAPI", "Informers", "NetworkRecords", "Balancing"]),
  Row(
    "IngressTable", "DataPlane", .pure,
    [
      "Base", "IP", "JSON", "EtcdAPI", "Informers", "NetworkRecords", "IngressRecords",
      "ServiceTable",
    ]),
  Row(
    "IngressServer", "DataPlane", .shell,
    [
      "Base", "IP", "Linux", "Crypto", "EventLoop", "StoreClient", "IngressRecords", "ServiceTable",
      "IngressTable",
    ]),
  Row(
    "NetworkSource", "DataPlane", .shell,
    ["Base", "Linux", "EventLoop", "StoreClient", "NetworkRecords", "ServiceTable"]),
  Row(
    "ServiceProxy", "DataPlane", .shell,
    [
      "Base", "IP", "Netlink", "Linux", "EventLoop", "StoreClient", "NetworkRecords",
      "ServiceTable", "NetworkSource", "IngressServer", "NodeBalancer",
    ]),

  Row(
    "Announcing", "DataPlane", .pure,
    ["Base", "IP", "JSON", "EtcdAPI", "NetworkRecords", "Balancing", "ServiceTable"]),
  Row(
    "NodeBalancer", "DataPlane", .shell,
    [
      "Base", "IP", "Netlink", "Linux", "JSON", "HTTP", "EventLoop", "Transport", "StoreClient",
      "NetworkRecords", "Balancing", "ServiceTable", "Announcing",
    ]),

  Row(
    "NetworkCheck", "DataPlane", .pure,
    ["Base", "IP", "JSON", "HTTP", "NetworkRecords", "Objects", "NetworkPolicies", "ServiceTable"]),

  Row("ClusterNames", "DataPlane", .pure, ["Base", "IP", "DNS", "NetworkRecords"]),
  Row(
    "ClusterDNS", "DataPlane", .shell,
    ["Base", "IP", "Linux", "DNS", "EventLoop", "NetworkRecords", "ClusterNames"]),

  Row(
    "AddOnBundles", "AddOns", .pure,
    [
      "Base", "IP", "JSON", "Images", "ImageRegistry", "APICalls", "BuildJobs", "Offers",
      "Rollouts",
    ]),
  Row("ImageRegistry", "AddOns", .pure, ["Base", "JSON", "HTTP", "Images"]),
  Row(
    "ImageRegistryServer", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Crypto", "EventLoop", "Transport", "Images", "ImageStore",
      "ImageRegistry",
    ]),

  Row("APICalls", "AddOns", .pure, ["Base", "JSON", "HTTP"]),
  Row(
    "APIClient", "AddOns", .shell,
    ["Base", "Linux", "JSON", "HTTP", "Crypto", "EventLoop", "Transport", "APICalls"]),
  Row(
    "FrontDoor", "AddOns", .shell,
    ["Base", "Linux", "JSON", "HTTP", "Crypto", "EventLoop", "Transport", "APICalls", "APIClient"]),

  Row("Compose", "AddOns", .pure, ["Base", "JSON", "APICalls"]),
  Row(
    "ComposeClient", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Transport", "APICalls", "APIClient", "BuildJobs",
      "ImageBuilding", "Compose",
    ]),

  Row("UsageReports", "AddOns", .pure, ["Base", "JSON", "Objects", "Tables", "GonePods"]),
  Row(
    "Demos", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Transport", "Objects", "APICalls", "APIClient",
      "UsageReports",
    ]),

  Row(
    "Rollouts", "AddOns", .pure,
    ["Base", "JSON", "HTTP", "NetworkRecords", "Steering", "APICalls"]),
  Row("Offers", "AddOns", .pure, ["Base", "JSON", "Objects", "APICalls"]),
  Row(
    "OffersServer", "AddOns", .shell,
    ["Base", "Linux", "HTTP", "EventLoop", "Transport", "APIClient", "FrontDoor", "Offers"]),

  Row("Swarm", "AddOns", .pure, ["Base", "JSON", "Objects", "APICalls", "GoTemplates", "Compose"]),
  Row(
    "SwarmClient", "AddOns", .shell,
    ["JSON", "APICalls", "APIClient", "Compose", "ComposeClient", "Swarm"]),

  Row(
    "BuildJobs", "AddOns", .pure, ["Base", "JSON", "Regex", "Images", "ImageRegistry", "APICalls"]),
  Row("Pipelines", "AddOns", .pure, ["Base", "JSON", "APICalls", "BuildJobs"]),
  Row(
    "ImageBuilding", "AddOns", .shell,
    ["Base", "Linux", "JSON", "Images", "APICalls", "APIClient", "BuildJobs"]),
  Row(
    "RegistryGateway", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Crypto", "EventLoop", "Transport", "Images",
      "ImageRegistry", "APICalls", "APIClient",
    ]),

  Row("Series", "AddOns", .pure, ["Base", "JSON", "Regex"]),
  Row("PromQL", "AddOns", .pure, ["Base", "Regex", "Series"]),
  Row("QueryAPI", "AddOns", .pure, ["Base", "JSON", "Series", "PromQL"]),
  Row("GoTemplates", "AddOns", .pure, ["Base", "JSON", "Regex", "Series", "PromQL"]),
  Row("Alerting", "AddOns", .pure, ["Base", "JSON", "GoTemplates", "Series", "PromQL"]),
  Row("SeriesStorage", "AddOns", .pure, ["Base", "Deflate", "Series"]),
  Row(
    "Scraping", "AddOns", .pure,
    ["Base", "Deflate", "HTTP", "JSON", "Regex", "Series", "SeriesStorage"]),
  Row(
    "TargetDiscovery", "AddOns", .pure,
    ["Base", "IP", "JSON", "HTTP", "Objects", "Series", "Scraping"]),
  Row(
    "Monitor", "AddOns", .shell,
    [
      "Base", "IP", "Linux", "JSON", "HTTP", "Crypto", "EventLoop", "Transport", "APICalls",
      "APIClient", "Series", "PromQL", "QueryAPI", "Alerting", "SeriesStorage", "Scraping",
      "TargetDiscovery",
    ]),

  Row("MarathonAPI", "AddOns", .pure, ["Base", "JSON", "HTTP", "APICalls"]),
  Row(
    "MarathonServer", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "EventLoop", "Transport", "APICalls", "APIClient",
      "FrontDoor", "MarathonAPI",
    ]),

  Row("PageFiles", "AddOns", .pure, ["Base", "HTTP"], excluded: ["Web", "generate.py"]),
  Row(
    "PageServer", "AddOns", .shell,
    [
      "Base", "Linux", "JSON", "HTTP", "Crypto", "EtcdAPI", "StoreClient", "Objects", "Planning",
      "Registry", "Reconcilers", "API", "APIServer", "PageFiles",
    ]),

  Row(
    "Simulator", "Simulation", .shell,
    [
      "Base", "JSON", "Protobuf", "Raft", "WAL", "EtcdAPI", "Bolt", "KVStore", "Member",
      "StoreCalls", "Objects", "Planning", "ObjectRules", "Registry", "Reconcilers", "Component",
      "Node",
    ]),

  Row(
    "keelson", "Programs", .program,
    [
      "Base", "IP", "Netlink", "Linux", "JSON", "DNS", "HTTP", "Crypto", "EventLoop", "Transport",
      "EtcdAPI", "StoreServer", "StoreCalls", "StoreClient", "StoreCommands", "Objects",
      "Definitions", "Tables", "Planning", "ObjectRules", "Registry", "Reconcilers", "Component",
      "ReconcilerRuntime", "API", "APIServer", "Images", "ImageStore", "Node", "NodeAgent",
      "ClusterDNS", "ServiceTable", "NetworkSource", "ServiceProxy", "NetworkRecords", "PKI",
      "Hosts", "Simulator", "IngressServer", "NetworkCheck", "Balancing", "APICalls", "APIClient",
      "PageServer", "Rollouts", "Steering", "OffersServer", "FrontDoor", "MarathonServer",
      "Compose", "ComposeClient", "SeriesStorage", "Scraping", "TargetDiscovery", "Monitor",
      "BuildJobs", "Pipelines", "ImageBuilding", "RegistryGateway", "Swarm", "SwarmClient",
      "GonePods", "UsageReports", "Demos", "AddOnBundles", "ImageRegistry", "ImageRegistryServer",
    ],
    excluded: ["Manual"]),
  Row("simulate", "Programs", .program, ["Base", "Linux", "Simulator"]),
  Row(
    "Benchmark", "Programs", .benchParts,
    ["Base", "Linux", "JSON", "HTTP", "Crypto", "EventLoop", "Transport"]),
  Row(
    "apibench", "Programs", .bench,
    ["Base", "Linux", "JSON", "EventLoop", "Benchmark"]),
  Row(
    "controlbench", "Programs", .bench,
    [
      "Base", "Linux", "JSON", "EventLoop", "EtcdAPI", "StoreClient", "Objects", "Planning",
      "Registry", "Reconcilers", "Benchmark",
    ]),
  Row("httpbench", "Programs", .bench, ["Base", "Linux", "HTTP", "Benchmark"]),
  Row(
    "netbench", "Programs", .bench,
    [
      "Base", "IP", "Linux", "JSON", "EventLoop", "EtcdAPI", "StoreClient", "NetworkRecords",
      "Benchmark", "Netlink", "Crypto",
    ]),
  Row(
    "podbench", "Programs", .bench, ["Base", "Linux", "JSON", "Crypto", "EventLoop", "Benchmark"]),
  Row(
    "registrybench", "Programs", .bench,
    [
      "Base", "Linux", "JSON", "EtcdAPI", "Objects", "FieldOwnership", "Planning", "Registry",
      "Component", "Benchmark",
    ]),
  Row(
    "storebench", "Programs", .bench,
    ["Base", "Linux", "Protobuf", "HTTP", "EventLoop", "EtcdAPI", "Benchmark"]),
]

/// Test targets: what each imports beside the target of its own name.
let tests: [(name: String, imports: [String])] = [
  ("APICallsTests", ["Base", "JSON", "APICalls"]),
  (
    "APIServerTests",
    [
      "Base", "Linux", "HTTP", "Crypto", "EventLoop", "Transport", "StoreClient", "Objects", "API",
      "APIServer",
    ]
  ),
  (
    "APITests",
    [
      "Base", "JSON", "Protobuf", "HTTP", "EtcdAPI", "KVStore", "Objects", "Definitions",
      "FieldOwnership", "Planning", "ObjectRules", "Registry", "Component", "API", "CustomSchemas",
      "Reconcilers",
    ]
  ),
  ("AddOnBundlesTests", ["JSON", "APICalls", "AddOnBundles"]),
  ("AlertingTests", ["Base", "JSON", "Series", "PromQL", "Alerting"]),
  ("AnnouncingTests", ["Base", "IP", "NetworkRecords", "Balancing", "Announcing"]),
  ("BaseTests", ["Base"]),
  ("BoltTests", ["Base", "Bolt"]),
  ("BuildJobsTests", ["Base", "BuildJobs"]),
  ("CELTests", ["Base", "JSON", "CEL"]),
  ("ClusterNamesTests", ["Base", "IP", "DNS", "NetworkRecords", "ClusterNames"]),
  (
    "ComponentTests",
    [
      "Base", "JSON", "EtcdAPI", "Informers", "Objects", "Planning", "Registry", "Reconcilers",
      "Component",
    ]
  ),
  (
    "ConformanceTests",
    [
      "Base", "Linux", "HTTP", "JSON", "Crypto", "EventLoop", "Transport", "StoreClient", "Node",
      "NodeAgent", "API", "APIServer",
    ]
  ),
  ("ComposeTests", ["Base", "JSON", "APICalls", "Compose"]),
  ("CryptoTests", ["Base", "Linux", "JSON", "Crypto"]),
  ("CustomSchemasTests", ["Base", "JSON", "CEL", "Objects", "CustomSchemas"]),
  ("DNSTests", ["Base", "IP", "DNS"]),
  ("DeflateTests", ["Base", "Deflate"]),
  ("EtcdAPITests", ["Base", "Linux", "Protobuf", "EtcdAPI"]),
  ("EventLoopTests", ["Base", "Linux", "EventLoop"]),
  ("FuzzTests", ["Base", "HTTP"]),
  ("GonePodsTests", ["Base", "JSON", "HTTP", "Objects", "GonePods"]),
  ("HTTPTests", ["Base", "HTTP"]),
  ("HostsTests", ["Base", "IP", "JSON", "Hosts"]),
  ("IPTests", ["IP"]),
  ("ImageRegistryTests", ["Base", "JSON", "HTTP", "Images", "ImageRegistry"]),
  ("ImagesTests", ["Base", "HTTP", "Images"]),
  ("InformersTests", ["Base", "EtcdAPI", "Informers"]),
  (
    "IngressTableTests",
    [
      "Base", "IP", "JSON", "EtcdAPI", "NetworkRecords", "IngressRecords", "ServiceTable",
      "IngressTable",
    ]
  ),
  ("JSONTests", ["Base", "JSON"]),
  ("KVStoreTests", ["Base", "Protobuf", "EtcdAPI", "Bolt", "KVStore"]),
  ("LinuxTests", ["Base", "Linux", "Netlink"]),
  ("MarathonAPITests", ["Base", "JSON", "HTTP", "APICalls", "MarathonAPI"]),
  ("MemberTests", ["Base", "Protobuf", "Raft", "WAL", "EtcdAPI", "KVStore", "Member"]),
  ("NetlinkTests", ["Base", "IP", "Netlink"]),
  ("NetworkCheckTests", ["Base", "IP", "JSON", "HTTP", "Objects", "NetworkCheck"]),
  ("NetworkRecordsTests", ["Base", "IP", "NetworkRecords"]),
  ("NodeAgentTests", ["Base", "Linux", "JSON", "EventLoop", "Images", "Node", "NodeAgent"]),
  ("NodeTests", ["Base", "IP", "JSON", "DNS", "EtcdAPI", "Objects", "Images", "Node"]),
  ("ObjectsTests", ["Base", "JSON", "Protobuf", "Objects"]),
  ("OffersTests", ["Base", "JSON", "APICalls", "Offers"]),
  ("PKITests", ["Base", "PKI"]),
  ("PipelinesTests", ["Base", "JSON", "APICalls", "BuildJobs", "Pipelines"]),
  ("PodStreamsTests", ["Base", "JSON", "HTTP", "WebSocket", "SPDY", "Node", "PodStreams"]),
  (
    "PolicyTableTests",
    [
      "Base", "IP", "JSON", "EtcdAPI", "Netlink", "NetworkRecords", "NetworkPolicies",
      "PolicyTable",
    ]
  ),
  ("PromQLTests", ["Base", "Series", "PromQL"]),
  ("PrometheusTests", ["Base", "JSON", "Series", "PromQL", "QueryAPI", "GoTemplates", "Alerting"]),
  ("ProtobufTests", ["Base", "Protobuf"]),
  ("QueryAPITests", ["Base", "Series", "PromQL", "QueryAPI"]),
  ("RaftTests", ["Base", "Raft"]),
  (
    "ReconcilersTests",
    [
      "Base", "JSON", "Objects", "Planning", "ObjectRules", "Registry", "Reconcilers",
      "NetworkRecords", "IP", "Balancing",
    ]
  ),
  ("RegexTests", ["Base", "JSON", "Regex"]),
  (
    "RegistryTests",
    ["Base", "JSON", "Objects", "FieldOwnership", "Tables", "Planning", "ObjectRules", "Registry"]
  ),
  ("SPDYTests", ["Base", "Deflate", "HTTP", "SPDY"]),
  ("ScrapingTests", ["Base", "HTTP", "Series", "SeriesStorage", "Scraping"]),
  ("RolloutsTests", ["Base", "JSON", "APICalls", "Rollouts"]),
  ("SeriesStorageTests", ["Base", "Series", "SeriesStorage"]),
  ("ServiceTableTests", ["Base", "IP", "EtcdAPI", "Netlink", "NetworkRecords", "ServiceTable"]),
  ("SimulationTests", ["Base", "EtcdAPI", "JSON", "Objects", "Raft", "Planning", "Simulator"]),
  ("StoreCallsTests", ["Base", "Protobuf", "EtcdAPI", "StoreCalls"]),
  (
    "StoreClientTests",
    [
      "Base", "JSON", "Protobuf", "EventLoop", "EtcdAPI", "StoreCalls", "StoreClient",
      "StoreCommands",
    ]
  ),
  (
    "StoreServerTests",
    ["Base", "Linux", "Crypto", "EventLoop", "EtcdAPI", "KVStore", "Member", "StoreServer"]
  ),
  ("SwarmTests", ["Base", "JSON", "APICalls", "Compose", "Swarm"]),
  ("TargetDiscoveryTests", ["Base", "IP", "JSON", "Series", "Scraping", "TargetDiscovery"]),
  ("TidyTests", []),
  ("TransportTests", ["Base", "Linux", "HTTP", "Crypto", "EventLoop", "Transport"]),
  ("UsageReportsTests", ["Base", "JSON", "GonePods", "UsageReports"]),
  ("WALTests", ["Base", "Raft", "WAL"]),
  ("WebSocketTests", ["Base", "HTTP", "WebSocket"]),
]

/// `ONLY_TARGETS=Raft,RaftTests` narrows the package to these targets and what they import: a
/// change in one leaf then compiles nothing else. `pure` stands for the tests of all pure targets.
let only = Context.environment["ONLY_TARGETS"].map { names in
  Set(names.split(separator: ",").map(String.init).flatMap { $0 == "pure" ? pureTests : [$0] })
}

/// The tests of what decides by itself. They start no process and wait for nothing, so they may run
/// side by side: a newcomer learns from them in two minutes whether a change is sound.
var pureTests: [String] {
  tests.map(\.name).filter { test in
    table.contains { $0.kind == .pure && $0.name + "Tests" == test }
  }
}

// MARK: - Checks

var rows: [String: Row] = [:]
for row in table {
  precondition(layers.contains(row.layer), "\(row.name): unknown layer \(row.layer)")
  precondition(rows.updateValue(row, forKey: row.name) == nil, "\(row.name): two rows")
}
precondition(Set(tests.map(\.name)).count == tests.count, "a test target has two rows")
for row in table {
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

// `KEELSON_PLANTED_BUGS=1` compiles in the mistakes that the simulation must find, each chosen at
// run time. No release has them.
let planted: [SwiftSetting] =
  Context.environment["KEELSON_PLANTED_BUGS"] == "1" ? [.define("PLANTED_BUGS")] : []

let common: [SwiftSetting] =
  [
    .swiftLanguageMode(.v6),
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .treatAllWarnings(as: .error),
  ] + planted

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

/// A release has Swift's libraries in it. With `KEELSON_STATIC=1` it has those of the host too.
let linkage = Context.environment["KEELSON_STATIC"] == "1" ? "-static-executable" : "-static-stdlib"

// MARK: - Targets

var wanted = Set(table.map(\.name)).union(tests.map(\.name))
if let only {
  wanted = []
  var pending = Array(only)
  while let name = pending.popLast() {
    guard wanted.insert(name).inserted else { continue }
    pending += rows[name]?.imports ?? tests.first { $0.name == name }?.imports ?? []
  }
}

func isBench(_ row: Row) -> Bool { row.kind == .bench || row.kind == .benchParts }

let targets: [Target] = table.filter { wanted.contains($0.name) }.map { row in
  let dependencies = row.imports.map { Target.Dependency.target(name: $0) }
  let path = isBench(row) ? "Bench/\(row.name)" : "Sources/\(row.layer)/\(row.name)"
  switch row.kind {
  case .systemLibrary:
    return .systemLibrary(name: row.name, path: path, providers: [.apt(["libssl-dev"])])
  case .c:
    return .target(name: row.name, path: path)
  case .pure:
    return .target(
      name: row.name, dependencies: dependencies, path: path, exclude: row.excluded,
      swiftSettings: pureSettings + (optimizedLayers.contains(row.layer) ? [optimized] : []))
  case .shell, .benchParts:
    return .target(
      name: row.name, dependencies: dependencies, path: path, exclude: row.excluded,
      swiftSettings: shellSettings + [directMetadata])
  case .program, .bench:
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

let testTargets: [Target] = tests.filter { wanted.contains($0.name) }.map { test in
  .testTarget(
    name: test.name, dependencies: test.imports.map { .target(name: $0) },
    path: "Tests/\(test.name)", swiftSettings: common)
}

let package = Package(name: "keelson", targets: targets + testTargets)

import Base
import JSON
import Objects
import ReconcilerKit
import Testing

/// Expected behavior: the status causes that kube-apiserver 1.33 returns for objects with one or
/// more invalid fields.
@Suite struct `Causes of validation errors` {
  private func causes(_ kind: Kind, _ json: JSONValue) -> [String] {
    let cluster = ClusterHistory()
    guard case .invalid(_, _, let errors)? = cluster.rejection(of: .create(kind, members(json)))
    else { return [] }
    return errors.map(\.description)
  }

  private static let cronJob: JSONValue = [
    "metadata": ["name": "c", "namespace": "default"],
    "spec": [
      "schedule": "* * * * *",
      "jobTemplate": [
        "spec": [
          "template": [
            "metadata": ["labels": ["a": "b"]],
            "spec": ["restartPolicy": "Never", "containers": [["name": "c", "image": "a"]]],
          ]
        ]
      ],
    ],
  ]

  // time.LoadLocation; batch validateTimeZone.
  @Test(
    arguments: [
      ("Europe/Berlin", []), ("America/Argentina/Buenos_Aires", []), ("Etc/GMT+5", []), ("UTC", []),
      ("US/Pacific", []), ("Bad/Zone", ["unknown time zone Bad/Zone"]),
      ("europe/berlin", ["unknown time zone europe/berlin"]), (" UTC", ["unknown time zone  UTC"]),
      ("../etc/passwd", ["time: invalid location name"]),
      ("/UTC", ["time: invalid location name"]),
      (
        "LOCAL",
        [
          "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones",
          "unknown time zone LOCAL",
        ]
      ),
    ] as [(String, [String])])
  func `the time zone of a CronJob must exist`(zone: String, messages: [String]) {
    #expect(
      causes(.cronJob, Self.cronJob.with("spec.timeZone", .string(zone)))
        == messages.map {
          "spec.timeZone: Invalid value: \(GoStringFormatting.quoted(zone)): \($0)"
        })
  }

  @Test func `an unknown time zone that is already stored remains valid`() throws {
    var cluster = ClusterHistory()
    let created = try cluster.create(.cronJob, Self.cronJob)
    let old = StoredObject(
      key: created.key, json: created.with("spec.timeZone", "Old/Zone"),
      createRevision: created.createRevision, modRevision: created.modRevision)
    let suspended = JSONValue.object(old.json).with("spec.suspend", true)
    #expect(cluster.rejection(of: .update(from: old, to: members(suspended))) == nil)
    let moved = JSONValue.object(old.json).with("spec.timeZone", "New/Zone")
    #expect(cluster.rejection(of: .update(from: old, to: members(moved))) != nil)
  }

  @Test func `the Job template of a CronJob must not have a manual selector`() {
    let manual = Self.cronJob.with("spec.jobTemplate.spec.manualSelector", true)
      .with("spec.jobTemplate.spec.selector", ["matchLabels": ["a": "b"]])
    #expect(
      causes(.cronJob, manual) == [
        "spec.jobTemplate.spec.selector: Invalid value: "
          + "v1.LabelSelector{\"matchLabels\":{\"a\":\"b\"}}: `selector` will be auto-generated",
        "spec.jobTemplate.spec.manualSelector: Unsupported value: true: "
          + "supported values: \"nil\", \"false\"",
      ])
  }

  // ValidateVolumeDevices, ValidateVolumeMounts.
  @Test func `volumeDevices must refer to claims and must not overlap with mounts`() {
    let pod: JSONValue = [
      "metadata": ["name": "p", "namespace": "default"],
      "spec": [
        "volumes": [
          ["name": "e", "emptyDir": [:]],
          ["name": "c", "persistentVolumeClaim": ["claimName": "x"]],
        ],
        "containers": [
          [
            "name": "c", "image": "a",
            "volumeMounts": [["name": "c", "mountPath": "/dev/b"]],
            "volumeDevices": [
              ["name": "e", "devicePath": "/dev/a"], ["name": "c", "devicePath": "/dev/b"],
              ["name": "z", "devicePath": "/dev/../c"], ["name": "z", "devicePath": "/dev/a"],
            ],
          ]
        ],
      ],
    ]
    let list = "spec.containers[0]"
    #expect(
      causes(.pod, pod) == [
        "\(list).volumeMounts[0].name: Invalid value: \"c\": "
          + "must not already exist in volumeDevices",
        "\(list).volumeMounts[0].mountPath: Invalid value: \"/dev/b\": "
          + "must not already exist as a path in volumeDevices",
        "\(list).volumeDevices[0].name: Invalid value: \"e\": "
          + "can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode",
        "\(list).volumeDevices[1].name: Invalid value: \"c\": "
          + "must not already exist in volumeMounts",
        "\(list).volumeDevices[1].devicePath: Invalid value: \"/dev/b\": "
          + "must not already exist as a path in volumeMounts",
        "\(list).volumeDevices[2].name: Not found: \"z\"",
        "\(list).volumeDevices[2].devicePath: Invalid value: \"/dev/../c\": "
          + "can not contain backsteps ('..')",
        "\(list).volumeDevices[3].name: Invalid value: \"z\": must be unique",
        "\(list).volumeDevices[3].name: Not found: \"z\"",
        "\(list).volumeDevices[3].devicePath: Invalid value: \"/dev/a\": must be unique",
      ])
  }

  @Test func `an invalid ClusterRole selector causes one error for the label and one for itself`() {
    let role: JSONValue = [
      "metadata": ["name": "r"],
      "aggregationRule": ["clusterRoleSelectors": [["matchLabels": ["a b": "c"]]]],
    ]
    let path = "aggregationRule.clusterRoleSelectors[0]"
    let found = causes(.clusterRole, role)
    #expect(found.count == 2)
    #expect(
      found.first?.hasPrefix("\(path).matchLabels: Invalid value: \"a b\": name part") == true)
    #expect(found.last == "\(path): Invalid value: \"null\": invalid label selector.")
  }

  // MARK: - Defaults of custom resources

  private func defaults(_ property: JSONValue) throws -> [String] {
    let kind = try #require(Kind.storedKind(plural: "customresourcedefinitions"))
    let schema: JSONValue = [
      "type": "object",
      "properties": ["spec": ["type": "object", "properties": ["a": property]]],
    ]
    let prefix = "spec.validation.openAPIV3Schema.properties[spec].properties[a]."
    return causes(
      kind,
      [
        "metadata": ["name": "foos.e.example"],
        "spec": [
          "group": "e.example", "scope": "Namespaced",
          "names": ["plural": "foos", "kind": "Foo"],
          "versions": [
            ["name": "v1", "served": true, "storage": true, "schema": ["openAPIV3Schema": schema]]
          ],
        ],
      ]
    ).map { $0.replacing(prefix, with: "") }
  }

  @Test(arguments: [
    (
      #"{"type":"string","default":1}"#,
      [#"default: Invalid value: "integer":  in body must be of type string: "integer""#]
    ),
    (
      #"{"type":"string","maxLength":1,"default":"ab"}"#,
      ["default: Too long: may not be more than 1 bytes"]
    ),
    (
      #"{"type":"string","enum":["a","b"],"default":"c"}"#,
      [#"default: Unsupported value: "c": supported values: "a", "b""#]
    ),
    (
      #"{"type":"string","pattern":"^a+$","default":"b"}"#,
      [#"default: Invalid value: "b":  in body should match '^a+$'"#]
    ),
    (
      #"{"type":"integer","minimum":2,"default":1}"#,
      ["default: Invalid value: 1:  in body should be greater than or equal to 2"]
    ),
    (
      #"{"type":"object","default":{"c":"x"}}"#,
      [
        #"default: Invalid value: map[string]interface {}{"c":"x"}: must not have unknown fields"#
      ]
    ),
    (
      #"{"type":"object","properties":{"b":{"type":"array","items":{"type":"integer"}}},"#
        + #""default":{"b":[1,"x"]}}"#,
      [
        #"default.b[1]: Invalid value: "string": b[1] in body must be of type integer: "string""#
      ]
    ),
    (
      #"{"type":"array","items":{"type":"object","properties":{"b":{"type":"boolean","default":0}}}}"#,
      [
        #"items.properties[b].default: Invalid value: "integer":  in body must be of type "#
          + #"boolean: "integer""#
      ]
    ),
    (
      #"{"type":"object","required":["b"],"properties":{"b":{"type":"string"}},"default":{}}"#,
      ["default.b: Required value"]
    ),
    (#"{"type":"string","nullable":true,"default":null}"#, []),
    (#"{"x-kubernetes-int-or-string":true,"default":"25%"}"#, []),
    (#"{"type":"number","default":1}"#, []), (#"{"type":"integer","default":1.0}"#, []),
    (#"{"type":"object","additionalProperties":{"type":"string"},"default":{"c":"x"}}"#, []),
    (#"{"type":"object","x-kubernetes-preserve-unknown-fields":true,"default":{"c":1}}"#, []),
    (#"{"type":"string","enum":["a"],"pattern":"^[a-z]([-a-z0-9]*[a-z0-9])?$","default":"a"}"#, []),
  ])
  func `a default must be valid against its schema`(property: String, messages: [String]) throws {
    #expect(try defaults(JSONValue(property)) == messages)
  }
}

import Base
import JSON
import Testing

@testable import DockerCore

@Suite struct `Loading compose files` {
  @Test(arguments: [
    ("$SET/${SET}x", "a/ax"), ("${EMPTY:-b}|${EMPTY-b}|${UNSET-b}", "b||b"),
    ("${SET:+b}|${EMPTY:+b}|${EMPTY+b}", "b||b"), ("${UNSET:-${EMPTY:-$SET}}", "a"),
    ("$$SET $1 5$", "$SET $1 5$"), ("${SET:-${UNSET:?unused}}", "a"),
  ])
  func `variables are interpolated`(written: String, expected: String) throws {
    let directory = ProjectFixture(
      web: "command: '\(written)'", otherFiles: [".env": "SET=a\nEMPTY="])
    #expect(try directory.web()["command"]?.string == expected)
  }

  @Test(arguments: [
    ("\u{FEFF}export A = b c # why\r\n", "b c"), ("A=b#c", "b#c"), (#"A='$B\n' # why"#, #"$B\n"#),
    ("B=1\nA=\"$B\\n\\$B\"", "1\n$B"), ("A=\"two\r\nlines\"", "two\nlines"), ("#\nA= # none", ""),
  ])
  func `env_file accepts quotes, comments, export and Windows line endings`(
    text: String, value: String
  ) throws {
    let directory = ProjectFixture(web: "env_file: web.env", otherFiles: ["web.env": text])
    #expect(try directory.web()["environment"]?["A"]?.string == value)
  }

  @Test func `relative paths may be written as on Windows`() throws {
    let web = try ProjectFixture(
      web: #"env_file: .\env\web"#, #"volumes: ['..\a\b:/a', '/mnt/a\b:/b']"#,
      otherFiles: ["env/web": "A=b"]
    ).web()
    #expect(web["environment"] == ["A": "b"])
    #expect(web["volumes"]?.array?.map { $0["source"]?.string } == ["/srv/a/b", #"/mnt/a\b"#])
  }

  @Test func `process variables override .env, and environment overrides env_file`() throws {
    var directory = ProjectFixture(
      web: "env_file: [.env, {path: none, required: false}]", "environment: [A, B=own]",
      otherFiles: [".env": "A=file\nB=file\nC=file"])
    directory.environment["A"] = "shell"
    #expect(try directory.web()["environment"] == ["A": "shell", "B": "own", "C": "file"])
  }

  @Test func `an override replaces commands, adds ports and matches mounts by target`() throws {
    let override = "services: {web: {command: [b], ports: [80, 81], volumes: ['~/b:/data/']}}"
    let web = try ProjectFixture(
      web: "command: [a]", "ports: [80]", "volumes: ['./a:/data']",
      otherFiles: ["compose.override.yaml": override]
    ).web()
    #expect(web["command"] == ["b"])
    #expect(web["ports"]?.array?.map { $0["target"]?.int64 } == [80, 81])
    #expect(web["volumes"] == [["type": "bind", "source": "/home/ada/b", "target": "/data"]])
  }

  @Test func `unquoted values such as Y, 022 and 8.0 are not converted`() throws {
    let web = try ProjectFixture(web: "environment: {EULA: Y, UMASK: 022, TAG: 8.0, N: no, ON: 1}")
      .web()
    #expect(web["environment"] == ["EULA": "Y", "UMASK": "022", "TAG": "8.0", "N": "no", "ON": 1])
  }

  @Test func `an explicit key overrides an anchor that is merged after it`() throws {
    let directory = ProjectFixture(
      "x-all: &all {image: a, user: b}\nservices: {web: {image: c, <<: *all}}")
    #expect(try directory.web() == ["image": "c", "user": "b"])
  }

  @Test func `the !reset and !override tags remove and replace values of an earlier file`() throws {
    let override = "services: {web: {ports: !reset [], cap_add: !override [B]}, db: !reset null}"
    let directory = ProjectFixture(
      "services: {web: {image: a, ports: [80], cap_add: [A]}, db: {image: a}}",
      otherFiles: ["compose.override.yaml": override])
    #expect(try directory.project().file["services"] == ["web": ["image": "a", "cap_add": ["B"]]])
  }

  @Test func `extended and included files keep their base directories and line numbers`() throws {
    let other = ["lib/base.yaml": "services:\n  base:\n    build: app\n    cpuset: '1'"]
    let extending = ProjectFixture(
      web: "extends: {file: lib/base.yaml, service: base}", otherFiles: other)
    for directory in [extending, ProjectFixture("include: [lib/base.yaml]", otherFiles: other)] {
      #expect(try directory.project().services.first?.build?.context == "/srv/shop/lib/app")
      #expect(directory.findings.map(\.location) == ["lib/base.yaml:4"])
    }
  }

  @Test func `profiles and names select services, ordered after their dependencies`() throws {
    let directory = ProjectFixture(
      "services: {tool: {image: a, profiles: [debug], links: [db]}, db: {image: a}, web: {image: a}}"
    )
    #expect(try directory.project().services.map(\.name) == ["db", "web"])
    #expect(
      try directory.project(profiles: ["debug"]).services.map(\.name) == ["db", "tool", "web"])
    #expect(try directory.project(requested: ["tool"]).services.map(\.name) == ["db", "tool"])
  }

  @Test(arguments: [
    ("enviroment: [A=b]", "did you mean `environment`"), ("ports: ['70000:80']", "1 to 65535"),
    ("ports: ['1-2:3-5']", "same length"), ("volumes: ['data:/data']", "volume data is undefined"),
    ("depends_on: [db]", "no such service: db"), ("depends_on: [web]", "dependency cycle"),
    ("extends: web", "circular `extends`"), ("command: echo 'a", "missing closing quote"),
    ("user: ${WHO:?ask Ada}", "WHO is not set: ask Ada"), ("env_file: none", "no such file: none"),
    ("pid: 'container:a'", "not supported"), ("mem_limit: 99999999999999t", "a size"),
    ("networks: {default: {ipv4_address: 192.0.2.1}}", "not a host address"),
    ("network_mode: 'service:web'", "dependency cycle"),
    (#"volumes: ['C:\a:/a']"#, "drive letters"), ("volumes: ['C:/a:/a:ro']", "drive letters"),
    (#"env_file: C:\a"#, "drive letters"), ("volumes: ['c:/a:ro']", "volume c is undefined"),
    ("deploy: [a]", "a mapping"), ("healthcheck: [{test: a}]", "a mapping"),
  ])
  func `an error is reported with its line number`(key: String, expectedMessage: String) throws {
    let finding = try #require(ProjectFixture(web: key).findings.first)
    #expect(finding.isError && finding.location == "compose.yaml:4")
    #expect(finding.message.contains(expectedMessage))
  }

  @Test func `a tmpfs is read-only on request, and its ignored options are reported`() throws {
    let project = try ProjectFixture(web: "tmpfs: ['/t:ro,noexec,size=1m,mode=700', '/u:rw']")
      .project()
    let mounts = try #require(project.service(named: "web")).mounts
    #expect(mounts.map(\.isReadOnly) == [true, false])
    #expect(project.findings.count { "\($0)".contains("noexec,mode=700 has no effect") } == 1)
  }

  @Test func `a named volume keeps its SELinux option, as in Docker Compose 5`() throws {
    let directory = ProjectFixture(
      "services: {web: {image: nginx, volumes: ['data:/d:Z']}}\nvolumes: {data: }")
    #expect(try directory.web()["volumes"]?[0]?["bind"] == ["selinux": "Z"])
    #expect(directory.findings.isEmpty)
  }

  @Test func `a mutated file is rejected, or its canonical form produces the same objects`() throws
  {
    let directory = ProjectFixture(
      web: "ports: ['[::1]:80-81:90-91/udp', 7]", "volumes: ['./a:/b:ro', /c]", "user: 'a:1'",
      "command: sh -c \"echo $$A ${B:-c}\"", "environment: [A=1, HOME]", "tmpfs: /t:size=1m",
      "healthcheck: {test: [CMD, a], interval: 9s}", "extra_hosts: ['a:::1']", "cpus: 0.5")
    let original = Array(try #require(directory.files["compose.yaml"]))
    let alphabet = Array(":-/$[]{}'\"\\=,. \n09é")
    var random = PRNG(seed: 23)
    var accepted = 0
    for _ in 0..<400 {
      var text = original
      text[Int(random.next() % UInt64(text.count))] =
        alphabet[Int(random.next() % UInt64(alphabet.count))]
      let damaged = ProjectFixture(String(text))
      if damaged.findings.contains(where: \.isError) { continue }
      let project = try damaged.project()
      let again = try ProjectFixture(project.file.yaml).project()
      #expect(
        ProjectTranslation(again).objects == ProjectTranslation(project).objects, "\(String(text))")
      accepted += 1
    }
    #expect(accepted > 50)
  }
}

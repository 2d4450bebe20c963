import Base
import ClusterCore
import JSON
import Testing

@Suite struct `A directory on a file system that is not mounted` {
  @Test func `is found in fstab`() {
    let table = FileSystemTable(
      "UUID=1 / ext4 defaults\r\n#a:/b /mnt nfs\n  a:/b\t/mnt/my\\040share/  nfs noauto\n/x none swap\n"
    )
    #expect(table.mountPoints(containing: "/mnt/my share/backups") == ["/mnt/my share"])
    #expect(table.mountPoints(containing: "/mnt/my share") == ["/mnt/my share"])
    #expect(table.mountPoints(containing: "/mnt/my share2").isEmpty)
  }

  @Test func `is found by the mount point of the previous backup`() {
    var schedule = BackupSchedule(
      BackupRecord(host: "c1", interval: nil, since: WallTime(milliseconds: 0)))
    let missing = [("/", "/a/b"), ("/a", "/a/b"), ("/", "/a/b"), ("/a", "/a/b"), ("/", "/c")].map {
      schedule = BackupSchedule(schedule.json) ?? schedule
      return schedule.observeMountPoint($0, of: $1)
    }
    #expect(missing == [nil, nil, "/a", nil, nil])
  }
}

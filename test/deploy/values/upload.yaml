access: { enabled: true, existingSecret: passwords }
backup:
  enabled: true
  upload: { repository: 's3:https://s3.example.org/backups/millrace', existingSecret: millrace-upload, keepDays: 2 }

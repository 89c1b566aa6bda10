{{- if and (include "pando.enabled" .) .Values.backup.enabled -}}
{{- $claim := .Values.backup.persistence.existingClaim | default (printf "%s-backup" (include "pando.fullname" .)) -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "pando.fullname" . }}-backup
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 2
      # The server ends a backup after ten minutes.
      activeDeadlineSeconds: 1800
      template:
        metadata:
          labels: {{- include "pando.podLabels" (list . "backup") | nindent 12 }}
        spec:
          {{- include "pando.jobPod" . | nindent 10 }}
          {{- if .Values.backup.url }}
          initContainers:
            - name: save
              {{- include "pando.shell" (list . "backup") | nindent 14 }}
              {{- include "pando.backupContainer" . | nindent 14 }}
            - name: upload
              {{- include "pando.shell" (list . "backup-retention" "backup-upload") | nindent 14 }}
              {{- include "pando.rcloneContainer" . | nindent 14 }}
              env:
                - name: BACKUP_URL
                  value: {{ include "pando.literal" (trimSuffix "/" .Values.backup.url) }}
                {{- include "pando.backupEnv" . | nindent 16 }}
                {{- include "pando.rcloneEnv" . | trim | nindent 16 }}
              volumeMounts:
                - name: backup
                  mountPath: /var/lib/backup
                {{- with include "pando.rcloneMounts" . }}
                {{- . | nindent 16 }}
                {{- end }}
          containers:
            - name: record
              {{- include "pando.shell" (list . "backup-record") | nindent 14 }}
              {{- include "pando.backupContainer" . | nindent 14 }}
          volumes:
            - name: backup
              emptyDir: {}
            {{- with include "pando.rcloneVolumes" . }}
            {{- . | nindent 12 }}
            {{- end }}
          {{- else }}
          containers:
            - name: backup
              {{- include "pando.shell" (list . "backup" "backup-retention" "backup-prune" "backup-record") | nindent 14 }}
              {{- include "pando.backupContainer" . | nindent 14 }}
          volumes:
            - name: backup
              persistentVolumeClaim:
                claimName: {{ $claim | quote }}
          {{- end }}
            {{- with include "pando.cliVolumes" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
{{- /* By default created once, as a hook: Helm's --wait would wait for its volume, which may only be bound to the first pod. */}}
{{- $hook := .Values.backup.persistence.hook }}
{{- if not (or .Values.backup.url .Values.backup.persistence.existingClaim (and $hook (lookup "v1" "PersistentVolumeClaim" .Release.Namespace $claim))) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
  annotations:
    {{- if $hook }}
    helm.sh/hook: post-install,post-upgrade
    # By default, Helm would delete the claim before it creates the next one.
    helm.sh/hook-delete-policy: hook-failed
    {{- end }}
    # Backups must outlive the release.
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.backup.persistence.storageClassName }}
  storageClassName: {{ . | quote }}
  {{- end }}
  resources:
    requests:
      storage: {{ .Values.backup.persistence.size | quote }}
{{- end }}
{{- end }}

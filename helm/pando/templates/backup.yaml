{{- if and (include "pando.enabled" .) .Values.backup.enabled -}}
{{- $claim := .Values.backup.persistence.existingClaim | default (printf "%s-backup" (include "pando.fullname" .)) -}}
{{- $url := .Values.backup.url -}}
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
          {{- if $url }}
          initContainers:
            - name: copy-pando
              {{- include "pando.shell" (list . "copy-pando") | nindent 14 }}
              {{- include "pando.backupContainer" . | nindent 14 }}
              env:
                - name: TMPDIR
                  value: /var/lib/backup
              volumeMounts:
                - name: backup
                  mountPath: /var/lib/backup
          {{- end }}
          containers:
            - name: backup
              command: [/bin/sh, -euc]
              {{- if $url }}
              args:
                - exec "$TMPDIR"/pando/ld-* --library-path "$TMPDIR/pando" "$TMPDIR/pando/pando" backup
              {{- include "pando.rcloneContainer" . | nindent 14 }}
              {{- else }}
              args:
                - exec pando backup
              {{- include "pando.backupContainer" . | nindent 14 }}
              {{- end }}
              env:
                {{- if $url }}
                - name: PANDO_BACKUP_TO
                  value: {{ include "pando.literal" (printf ":s3:%s" (trimPrefix "s3://" $url)) }}
                - name: TMPDIR
                  value: /var/lib/backup
                {{- include "pando.rcloneEnv" . | trim | nindent 16 }}
                {{- else }}
                - name: PANDO_BACKUP_TO
                  value: /var/lib/backup
                {{- end }}
                {{- range list "keep" "keepDaily" "keepWeekly" "keepMonthly" }}
                - name: PANDO_BACKUP_{{ snakecase . | upper }}
                  value: {{ get $.Values.backup . | int64 | quote }}
                {{- end }}
                - name: PANDO_BACKUP_MAX_AGE
                  value: {{ include "pando.backupMaxAge" . }}
                - name: PANDO_ENDPOINTS
                  value: {{ include "pando.clientHost" . }}:{{ include "pando.clientServicePort" . }}
                {{- with include "pando.cliEnv" . | trim }}
                {{- . | nindent 16 }}
                {{- end }}
              volumeMounts:
                - name: backup
                  mountPath: /var/lib/backup
                {{- with and $url (include "pando.rcloneMounts" .) }}
                {{- . | nindent 16 }}
                {{- end }}
                {{- with include "pando.cliMounts" . | trim }}
                {{- . | nindent 16 }}
                {{- end }}
          volumes:
            - name: backup
              {{- if $url }}
              emptyDir: {}
              {{- else }}
              persistentVolumeClaim:
                claimName: {{ $claim | quote }}
              {{- end }}
            {{- with and $url (include "pando.rcloneVolumes" .) }}
            {{- . | nindent 12 }}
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

{{/* How old the last backup may get: by default two hours more than a day, a week or a month, whichever covers the schedule. */}}
{{- define "pando.backupMaxAge" -}}
{{- $schedule := trim .Values.backup.schedule -}}
{{- if .Values.backup.maxAge -}}
{{ .Values.backup.maxAge }}
{{- else if regexMatch `^@(hourly|daily|midnight)$|(\s+[*?]){3}$` $schedule -}}
26h
{{- else if regexMatch `^@weekly$|(\s+[*?]){2}\s+\S+$` $schedule -}}
7d2h
{{- else -}}
31d2h
{{- end -}}
{{- end -}}

{{- define "pando.backupEnv" -}}
- name: BACKUP_DIR
  value: /var/lib/backup
{{- range list "keep" "keepDaily" "keepWeekly" "keepMonthly" }}
- name: {{ snakecase . | upper }}
  value: {{ get $.Values.backup . | int64 | quote }}
{{- end }}
{{- end -}}

{{/* A container of the backup job that runs `pando`. */}}
{{- define "pando.backupContainer" -}}
{{ include "pando.jobContainer" . }}
env:
  {{- include "pando.backupEnv" . | nindent 2 }}
  - name: MAX_AGE
    value: {{ include "pando.backupMaxAge" . }}
  - name: PANDO_ENDPOINTS
    value: {{ include "pando.clientHost" . }}:{{ include "pando.clientServicePort" . }}
  {{- with include "pando.cliEnv" . | trim }}
  {{- . | nindent 2 }}
  {{- end }}
volumeMounts:
  - name: backup
    mountPath: /var/lib/backup
  {{- with include "pando.cliMounts" . | trim }}
  {{- . | nindent 2 }}
  {{- end }}
{{- end -}}

{{- if include "pando.enabled" . -}}
# One server at a time, even in a large ensemble: a drain waits until the previous server has caught up.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "pando.fullname" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "pando.serverLabels" . | nindent 6 }}
{{- end }}

{{- if include "pando.enabled" . -}}
{{- $name := printf "%s-upgrades" (include "pando.fullname" .) -}}
{{- /* This is not a default in values.yaml, because a default would also apply to existing releases, whose owners do
not know that they have to run `pando finalize-upgrade`. */}}
{{- if or (.Values.init).clusterId (include "pando.isNew" .) (lookup "v1" "ConfigMap" .Release.Namespace $name) }}
# Turns on hold-upgrades for a release that was installed with this ConfigMap, unless `config` overrides it. Upgrades
# render the ConfigMap again, and so does a new installation on the volumes that an earlier one has left.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "pando.labels" . | nindent 4 }}
  annotations: {{- include "pando.kept" . | nindent 4 }}
data:
  hold-upgrades: "on"
{{- end }}
{{- end }}

{{/* Variables, mounts and volumes of a server for the values `sasl`. Each may be empty. */}}
{{- define "pando.saslEnv" -}}
{{- $sasl := .Values.sasl | default dict -}}
{{- if $sasl.usersSecret }}
- name: PANDO_SASL_USERS
  value: /etc/pando/sasl/users
{{- end }}
{{- if $sasl.kerberosSecret }}
- name: PANDO_SASL_KEYTAB
  value: /etc/pando/kerberos/keytab
- name: KRB5_CONFIG
  value: /etc/pando/kerberos/krb5.conf
- name: KRB5RCACHEDIR
  value: /var/cache/kerberos
{{- end }}
{{- with $sasl.strip }}
- name: PANDO_SASL_STRIP
  value: {{ join "," . }}
{{- end }}
{{- with $sasl.superUsers }}
- name: PANDO_SASL_SUPER_USERS
  value: {{ include "pando.literal" (join "," .) }}
{{- end }}
{{- if $sasl.required }}
- name: PANDO_REQUIRE_AUTH
  value: sasl
{{- end }}
{{- end -}}

{{- define "pando.saslMounts" -}}
{{- if (.Values.sasl).usersSecret }}
- name: sasl-users
  mountPath: /etc/pando/sasl
  readOnly: true
{{- end }}
{{- if (.Values.sasl).kerberosSecret }}
- name: kerberos
  mountPath: /etc/pando/kerberos
  readOnly: true
- name: kerberos-replay-cache
  mountPath: /var/cache/kerberos
{{- end }}
{{- end -}}

{{- define "pando.saslVolumes" -}}
{{- with (.Values.sasl).usersSecret }}
- name: sasl-users
  secret:
    secretName: {{ . | quote }}
    defaultMode: 0440
{{- end }}
{{- with (.Values.sasl).kerberosSecret }}
- name: kerberos
  secret:
    secretName: {{ . | quote }}
    defaultMode: 0440
- name: kerberos-replay-cache
  emptyDir: {}
{{- end }}
{{- end -}}
